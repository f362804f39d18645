public import StarlingBencode
public import StarlingDHT
public import StarlingPrimitives

// The DHT's operations. They throw `DHTError.notRunning` if the DHT is off, the node has stopped, or the task is cancelled.
extension TorrentNode {
    /// Stores an immutable byte string of at most 996 bytes (BEP 44).
    ///
    /// - Parameters:
    ///   - value: the bytes to store.
    ///   - republishing: whether to repeat the put periodically, until `withdraw` or `stop`.
    /// - Returns: the key, which is the SHA-1 hash of the bencoded value, and the number of nodes that store the value.
    /// - Throws: if the value is too large, or no node has stored it.
    @discardableResult
    public func put(_ value: [UInt8], republishing: Bool = false) async throws(DHTError) -> (key: Hash20, nodes: Int) {
        let item: DHTItem = DHTItem(.bytes(value))
        return (item.key, try await store(.put(item, republishes: republishing)))
    }

    /// Stores a signed value, or stores one again that another publisher has signed. The result is as for an immutable value.
    @discardableResult
    public func put(_ value: SignedValue, republishing: Bool = false) async throws(DHTError) -> (
        key: Hash20, nodes: Int
    ) {
        (DHTItem.signed(value).key, try await store(.put(.signed(value), republishes: republishing)))
    }

    /// Returns the immutable byte string with this key; nil if no node has it, or if it is another bencoded type.
    public func get(_ key: Hash20) async throws(DHTError) -> [UInt8]? {
        try await find(.get(key)).flatMap { try? BencodeReader.parse($0.bencoded[...]) }?.bytes
    }

    /// Returns a publisher's value with the highest sequence number; nil if no node has one. Its signature is verified.
    public func get(publicKey: Hash32, salt: [UInt8] = []) async throws(DHTError) -> SignedValue? {
        try await find(.getSigned(publicKey: publicKey, salt: salt))?.signed
    }

    /// Announces that this host provides something on a port, until `withdraw` or `stop`. Torrents announce themselves.
    ///
    /// - Returns: the number of nodes that have recorded it.
    @discardableResult
    public func provide(_ key: Hash20, port: UInt16) async throws(DHTError) -> Int {
        try await store(.provide(key, port: port))
    }

    /// Returns the addresses that have announced a key. They are unverified claims.
    public func findProviders(_ key: Hash20) async throws(DHTError) -> [Endpoint] {
        if case .providers(let providers) = try await perform(.findProviders(key)) { providers } else { [] }
    }

    /// Stops republishing and announcing a key. Other nodes keep their copies.
    public func withdraw(_ key: Hash20) async { _ = try? await perform(.withdraw(key)) }

    package func find(_ action: DHTCommand.Action) async throws(DHTError) -> DHTItem? {
        if case .item(let item?) = try await perform(action) { return item }
        // A node that couldn't join its network must not conclude that the value doesn't exist.
        guard !lacksBootstrapAddress else { throw .noResponse }
        return nil
    }

    private func store(_ action: DHTCommand.Action) async throws(DHTError) -> Int {
        if case .stored(let nodes) = try await perform(action) { nodes } else { 0 }
    }

    private func perform(_ action: DHTCommand.Action) async throws(DHTError) -> DHTResult {
        await waitForBootstrapAddress(atMost: .seconds(30))
        let number: UInt64 = router.nextNumber()
        let events: AsyncStream<ContentEvent> = router.subscribe(to: .request(number))
        await send(.dht(DHTCommand(request: number, action)))
        for await case .dht(.completed(_, let result)) in events { return try result.get() }
        throw .notRunning
    }
}
