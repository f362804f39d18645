import StarlingBencode
import StarlingDiscovery
import StarlingNodeRecord
import StarlingPrimitives

/// A running task: first a lookup, and then, for `put` and `provide`, writes to the nearest nodes. It sends nothing itself.
struct DHTOperation: Sendable {
    typealias Write = (endpoint: Endpoint, method: String, body: KRPCBody)

    private enum Progress { case pending, responded, failed }

    private static let maxTokenBytes: Int = 64
    private static let maxProviders: Int = 1000
    /// The nodes of one public address in a lookup. It limits both Sybil nodes and queries to a victim.
    private static let maxPerAddress: Int = 2

    let task: DHTTask
    /// The verified item with the highest sequence number.
    private(set) var found: DHTItem?
    private var providers: [Endpoint] = []
    private var hasResponse: Bool = false
    /// Nil during the lookup.
    var pendingWrites: Int?
    var storedCount: Int = 0
    /// The code of the latest error response to a write.
    var errorCode: Int?
    /// Whether this node is one of those nearest to the key.
    private(set) var isHolder: Bool = false

    private var lookup: IterativeLookup<DHTContact>
    private var progress: [Hash20: Progress] = [:]
    private var tokens: [(contact: DHTContact, token: [UInt8])] = []
    private var knownProviders: Set<Endpoint> = []
    private let localID: Hash20

    init(_ task: DHTTask, table: RoutingTable) {
        let start: [DHTContact] =
            task.heir.map { [$0] } ?? table.nearest(to: task.key, count: IterativeLookup<DHTContact>.resultCount)
        (self.task, localID) = (task, table.localID)
        lookup = IterativeLookup(target: task.key, localID: localID, start: start)
    }

    /// The lookup ends as soon as the nearest nodes that haven't failed have responded.
    var isLookupFinished: Bool {
        task.goal == .get && found != nil || candidates.allSatisfy { $0 == .responded } || lookup.isFinished
    }

    private var candidates: [Progress?] {
        Array(lookup.result.lazy.map { progress[$0.id] }.filter { $0 != .failed }.prefix(RoutingTable.bucketSize))
    }

    /// The next node to query in the lookup.
    mutating func next() -> DHTContact? {
        guard candidates.contains(nil), let contact = lookup.next() else { return nil }
        progress[contact.id] = .pending
        return contact
    }

    var query: (method: String, body: KRPCBody) {
        let (id, key): (Bencode, Bencode) = (.bytes(localID.bytes), .bytes(task.key.bytes))
        return switch task.goal {
        case .findNodes: ("find_node", KRPCBody(["id": id, "target": key]))
        case .get, .getSigned, .put: ("get", KRPCBody(["id": id, "target": key]))
        case .findProviders, .provide: ("get_peers", KRPCBody(["id": id, "info_hash": key]))
        }
    }

    /// Reports the end of a lookup query; `response` is nil after a timeout or an error.
    mutating func ended(_ contact: DHTContact, response: KRPCMessage?) {
        lookup.ended(contact.id)
        progress[contact.id] = response?.sender == contact.id ? .responded : .failed
        guard let response, let sender = response.sender else { return }
        // Another ID means a restart. The node is queried again if its new ID is near enough.
        guard sender == contact.id else { return merge([DHTContact(id: sender, endpoint: contact.endpoint)]) }
        hasResponse = true
        if let token = response.body["token"]?.bytes, token.count <= Self.maxTokenBytes {
            tokens.append((contact, token))
        }
        merge(
            response.nodes.filter {
                RelayRules.mayName($0.endpoint.ip, port: $0.endpoint.port, from: contact.endpoint.ip)
            })
        switch task.goal {
        case .findNodes, .provide: break
        case .get: consider(response.item(salt: []))
        case .getSigned(let salt): consider(response.item(salt: salt))
        case .put(let item, _): consider(response.item(salt: item.signed?.salt ?? []))
        case .findProviders:
            let values: [Endpoint] = (response.body["values"]?.list ?? []).prefix(ProviderStore.maxPerKey + 1)
                .compactMap { $0.bytes.flatMap { Endpoint(compact: $0[...]) } }
            let port: UInt16 = response.body["self"]?.integer.flatMap { UInt16(exactly: $0) } ?? 0
            add(providers: [Endpoint(ip: contact.endpoint.ip, port: port)])
            add(providers: values.filter { RelayRules.mayRelay($0.ip, from: contact.endpoint.ip) })
        }
    }

    /// Keeps an item if it is authentic, and newer than the one found so far.
    mutating func consider(_ item: DHTItem?, isVerified: Bool = false) {
        let wantsSigned: Bool = if case .getSigned = task.goal { true } else { task.item?.signed != nil }
        guard let item, (item.signed != nil) == wantsSigned, item.sequence > found?.sequence ?? .min,
            isVerified || item == task.item || item.key == task.key && item.defect == nil
        else { return }
        found = item
    }

    mutating func add(providers new: [Endpoint]) {
        for provider in new where provider.port != 0 && providers.count < Self.maxProviders {
            if knownProviders.insert(provider).inserted { providers.append(provider) }
        }
    }

    /// Whether the network has a version that the item to put can't replace.
    var hasConflict: Bool {
        guard case .put(let item, let cas) = task.goal, let found else { return false }
        return !item.mayReplace(found, cas: cas)
    }

    /// Ends the lookup, and returns the writes to send.
    mutating func startWriting(isFullNode: Bool) -> [Write] {
        var nearest: [(contact: DHTContact, token: [UInt8])] = tokens.sorted {
            task.key.isNearer($0.contact.id, than: $1.contact.id)
        }
        let nearer: Int = nearest.count { task.key.isNearer($0.contact.id, than: localID) }
        isHolder = isFullNode && nearer < RoutingTable.bucketSize
        nearest = Array(nearest.prefix(RoutingTable.bucketSize - (isHolder ? 1 : 0)))
        if hasConflict || task.heir != nil && found == task.item { nearest = [] }
        return nearest.compactMap { holder in write(token: holder.token).map { (holder.contact.endpoint, $0, $1) } }
    }

    /// - Parameters:
    ///   - isStoredHere: whether this node holds the written record too.
    ///   - mayBeAlone: whether the local result is valid without a response.
    func result(isStoredHere: Bool, mayBeAlone: Bool) -> Result<DHTResult, DHTError> {
        if hasConflict, let found { return .failure(.conflict(sequence: found.sequence)) }
        let isAnswered: Bool = hasResponse || mayBeAlone
        switch task.goal {
        case .findNodes: return hasResponse ? .success(.done) : .failure(.noResponse)
        case .get, .getSigned: return isAnswered || found != nil ? .success(.item(found)) : .failure(.noResponse)
        case .findProviders:
            return isAnswered || !providers.isEmpty ? .success(.providers(providers)) : .failure(.noResponse)
        case .put, .provide:
            // If every other node has refused, our own copy doesn't make the write a success.
            if storedCount == 0, let errorCode { return .failure(.refused(code: errorCode)) }
            let count: Int = storedCount + (isStoredHere ? 1 : 0)
            return isAnswered && count > 0 ? .success(.stored(nodes: count)) : .failure(.noResponse)
        }
    }

    private func write(token: [UInt8]) -> (String, KRPCBody)? {
        let id: Bencode = .bytes(localID.bytes)
        switch task.goal {
        case .findNodes, .get, .getSigned, .findProviders: return nil
        case .provide(let port):
            // libtorrent requires `port` even if it is implied.
            let body: KRPCBody = KRPCBody([
                "id": id, "implied_port": port == nil ? Bencode(1) : nil, "info_hash": .bytes(task.key.bytes),
                "port": Bencode(port ?? 1), "token": .bytes(token),
            ])
            return ("announce_peer", body)
        case .put(let item, let cas):
            let signed: SignedValue? = item.signed
            let body: KRPCBody = KRPCBody(
                [
                    "cas": cas.map { .integer($0) }, "id": id, "k": signed.map { .bytes($0.publicKey.bytes) },
                    "salt": signed.flatMap { $0.salt.isEmpty ? nil : .bytes($0.salt) },
                    "seq": signed.map { .integer($0.sequence) }, "sig": signed.map { .bytes($0.signature) },
                    "token": .bytes(token),
                ], value: item.bencoded)
            return ("put", body)
        }
    }

    private mutating func merge(_ contacts: [DHTContact]) {
        for contact in contacts where task.heir == nil && !lookup.result.contains(where: { $0.id == contact.id }) {
            let ip: IPAddress = contact.endpoint.ip
            guard ip.isLAN || lookup.result.count(where: { $0.endpoint.ip == ip }) < Self.maxPerAddress else {
                continue
            }
            lookup.received([contact])
        }
    }
}
