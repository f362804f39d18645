import StarlingP2P

/// Epidemic routing: a node stores every bundle until it expires, and copies it to each peer that lacks it.
struct Courier: Capability {
    /// A signed transaction to send.
    typealias Command = [UInt8]

    /// Peers offer the IDs of their bundles, and request those that they lack.
    enum Message: CodableMessage {
        case offer([Hash32])
        case request([Hash32])
        case bundle([UInt8])
    }

    enum Event {
        /// The bundle is on disk.
        case stored(TransactionBundle)
        case warning(String)
    }

    enum JobResult {
        case loaded([Entry]?)
        case saved([Hash32], StorageError?)
    }

    struct Entry {
        let bundle: TransactionBundle
        /// The peer whose share of the store the bundle uses; zero for this node.
        let carrier: NodeID
        var isSaved: Bool = false
        /// Each connection gets a bundle only once.
        var sentTo: Set<ConnectionID> = []
        var cost: Int { max(bundle.encoded.count, Courier.minCost) }
    }

    static let name: CapabilityName = CapabilityName("courier", version: 1)
    static let limits: IngressLimits = .init(
        maxMessageBytes: 40_000, maxBufferedBytes: 1 << 20, maxBufferedMessages: 256)
    /// The size of the store in bytes, and the least that one bundle counts for.
    static let (capacity, minCost): (Int, Int) = (1 << 20, 1 << 10)
    static let lifetimeMilliseconds: UInt64 = 24 * 3_600_000

    let number: UInt64
    private(set) var entries: [Hash32: Entry] = [:]
    private var sequence: UInt64 = 0
    /// True until the store has loaded, and during a write.
    private var isBusy: Bool = true

    init(number: UInt64) { self.number = number }

    mutating func started(_ node: inout CapabilityContext<Self>) {
        node.run("load") { [records = node.records] in .loaded(try? Self.load(records)) }
        deadlineReached(&node)
    }

    mutating func commandReceived(_ transaction: [UInt8], _ node: inout CapabilityContext<Self>) {
        guard transaction.count <= TransactionBundle.maxPayloadBytes else {
            return node.emit(.warning("not sent: the limit is \(TransactionBundle.maxPayloadBytes) bytes"))
        }
        sequence += 1
        let bundle: TransactionBundle = TransactionBundle(
            node: number, created: TransactionBundle.dtnTime(node.unixTime), sequence: sequence,
            lifetime: Self.lifetimeMilliseconds, payload: transaction)
        add([Entry(bundle: bundle, carrier: .zero)], &node)
    }

    mutating func peerJoined(_ peer: Peer, _ node: inout CapabilityContext<Self>) {
        node.send(.offer(entries.keys.sorted()), to: peer)
    }

    mutating func peerLeft(_ peer: Peer, _ node: inout CapabilityContext<Self>) {
        for id in Array(entries.keys) { entries[id]?.sentTo.remove(peer.connection) }
    }

    mutating func received(_ message: Message, from peer: Peer, _ node: inout CapabilityContext<Self>) {
        switch message {
        case .offer(let ids):
            let missing: [Hash32] = ids.filter { entries[$0] == nil }
            if !missing.isEmpty { node.send(.request(missing), to: peer) }
        case .request(let ids):
            for id in ids where entries[id]?.sentTo.insert(peer.connection).inserted == true {
                if let entry = entries[id] { node.send(.bundle(entry.bundle.encoded), to: peer) }
            }
        case .bundle(let bytes):
            guard let bundle = TransactionBundle(bytes) else { return node.report(.malformedMessage, by: peer) }
            add([Entry(bundle: bundle, carrier: peer.id)], &node)
        }
    }

    /// When the store is full, the carrier with the largest share loses the bundle that expires first.
    private mutating func add(_ new: [Entry], _ node: inout CapabilityContext<Self>) {
        let now: UInt64 = TransactionBundle.dtnTime(node.unixTime)
        // The upper limit allows for a source whose clock is ahead.
        let valid: Range<UInt64> = now..<now + 2 * Self.lifetimeMilliseconds
        let new: [Entry] = new.filter { entries[$0.bundle.id] == nil && valid.contains($0.bundle.expiry) }
        for entry in new { entries[entry.bundle.id] = entry }
        var shares: [NodeID: Int] = entries.values.reduce(into: [:]) { $0[$1.carrier, default: 0] += $1.cost }
        while shares.values.reduce(0, +) > Self.capacity, let largest = shares.max(by: { ($0.1, $0.0) < ($1.1, $1.0) }),
            let victim = entries.values.lazy.filter({ $0.carrier == largest.key })
                .min(by: { ($0.bundle.expiry, $0.bundle.id) < ($1.bundle.expiry, $1.bundle.id) })
        {
            (entries[victim.bundle.id], shares[largest.key]) = (nil, largest.value - victim.cost)
            node.emit(.warning("the store is full; dropped bundle \(victim.bundle.id)"))
        }
        let kept: [Hash32] = new.map(\.bundle.id).filter { entries[$0] != nil }
        if !kept.isEmpty { node.broadcast(.offer(kept)) }
        save(&node)
    }

    /// Deletes expired bundles, and retries a failed write.
    mutating func deadlineReached(_ node: inout CapabilityContext<Self>) {
        let now: UInt64 = TransactionBundle.dtnTime(node.unixTime)
        for (id, entry) in entries.filter({ $0.value.bundle.expiry < now }).sorted(by: { $0.key < $1.key }) {
            entries[id] = nil
            if entry.carrier.isZero { node.emit(.warning("this node's bundle \(id) has expired")) }
        }
        save(&node)
        node.deadline = node.now + .seconds(60)
    }

    /// Rewrites the whole store as one record. Bundles that arrive during a write share the next one.
    private mutating func save(_ node: inout CapabilityContext<Self>) {
        guard !isBusy, entries.values.contains(where: { !$0.isSaved }) else { return }
        isBusy = true
        node.run("save") { [records = node.records, entries = entries.sorted { $0.key < $1.key }] in
            var writer: RLPWriter = RLPWriter()
            for (_, entry) in entries { writer.write(entry.carrier.bytes + entry.bundle.encoded) }
            do throws(StorageError) { try records.put("bundles", writer.bytes) } catch { return .saved([], error) }
            return .saved(entries.filter { !$0.value.isSaved }.map(\.key), nil)
        }
    }

    private static func load(_ records: Records) throws -> [Entry] {
        var (reader, entries): (RLPReader, [Entry]) = (RLPReader(try records.get("bundles") ?? []), [])
        while !reader.isAtEnd {
            let bytes: ArraySlice<UInt8> = try reader.readBytes()
            guard let carrier = NodeID(bytes.prefix(32)), let bundle = TransactionBundle(Array(bytes.dropFirst(32)))
            else { throw RLPError.invalidValue }
            entries.append(Entry(bundle: bundle, carrier: carrier))
        }
        return entries
    }

    mutating func jobCompleted(_ result: JobResult, _ node: inout CapabilityContext<Self>) {
        isBusy = false
        switch result {
        case .loaded(let loaded?): add(loaded, &node)
        case .loaded(nil):
            isBusy = true
            node.emit(.warning("can't read the stored bundles, so none will be saved; use another data directory"))
        case .saved(_, let error?): node.emit(.warning("can't save bundles, retrying within a minute: \(error)"))
        case .saved(let ids, nil):
            for id in ids {
                entries[id]?.isSaved = true
                if let entry = entries[id] { node.emit(.stored(entry.bundle)) }
            }
            save(&node)
        }
    }
}
