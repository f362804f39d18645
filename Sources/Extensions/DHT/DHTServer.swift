import StarlingBencode
import StarlingDevP2P
import StarlingDiscovery
import StarlingPrimitives
import StarlingSansIO

/// Answers queries, and holds the records that they store.
struct DHTServer: Sendable {
    /// The bytes by which responses to one address may exceed its queries, because a source address can be forged.
    private static let responseBudget: (burst: Double, perSecond: Double) = (65_536, 32_768)
    /// The least that a query costs. It covers the ping that verifies a new node, and bounds signature checks.
    private static let queryCost: Int = 64
    /// A token is valid in the period of its issue and in the next one.
    private static let tokenPeriodSeconds: UInt64 = 300

    var items: ItemStore = ItemStore()
    var providers: ProviderStore = ProviderStore()
    /// The UDP port.
    var port: UInt16 = 0
    var tokenSecret: [UInt8] = []
    private(set) var answeredCount: UInt64 = 0
    private(set) var droppedCount: UInt64 = 0
    private var budgets: BoundedMap<Endpoint, TokenBucket> = BoundedMap(capacity: 4096)

    /// Responds to a query. Returns false if the sender's address is over its budget; the sender will retransmit.
    mutating func answer(
        _ method: String, _ query: KRPCMessage, bytes: Int, from asker: Endpoint, table: RoutingTable,
        publications: Publications, _ context: inout DHTContext
    ) -> Bool {
        guard charge(Self.queryCost, to: asker, now: context.now) else { return false }
        let response: [UInt8]
        do throws(KRPCError) {
            guard query.sender != nil else { throw .invalidQuery }
            switch method {
            case "announce_peer": try announce(query, from: asker, now: context.now)
            case "put": try put(query, from: asker, &context)
            default: break
            }
            response = try results(method, query, for: asker, table, publications, now: context.now)
                .response(to: asker, transaction: query.transaction)
        } catch {
            response = KRPCBody.error(error, transaction: query.transaction)
        }
        guard response.count <= bytes || charge(response.count - bytes, to: asker, now: context.now) else {
            return false
        }
        answeredCount += 1
        context.effects.append(.sendDatagram(response, to: asker))
        return true
    }

    private func results(
        _ method: String, _ query: KRPCMessage, for asker: Endpoint, _ table: RoutingTable,
        _ publications: Publications,
        now: Instant
    ) throws(KRPCError) -> KRPCBody {
        let id: Bencode = .bytes(table.localID.bytes)
        if ["ping", "announce_peer", "put"].contains(method) { return KRPCBody(["id": id]) }
        guard ["find_node", "get_peers", "get"].contains(method) else { throw .unknownMethod }
        guard let key = query.hash(method == "get_peers" ? "info_hash" : "target") else { throw .invalidQuery }
        let isReachable: (Endpoint) -> Bool = { !$0.ip.isLAN || asker.ip.isLAN }
        var nodes: [UInt8] = []
        for contact in table.nearest(to: key, where: { $0.endpoint != asker && isReachable($0.endpoint) }) {
            nodes += contact.id.bytes
            nodes += contact.endpoint.compact
        }
        if method == "find_node" { return KRPCBody(["id": id, "nodes": .bytes(nodes)]) }
        let token: Bencode = .bytes(token(for: asker.ip, now: now))
        if method == "get" {
            let item: DHTItem? = items[key]
            let isKnown: Bool = item?.signed.map { $0.sequence <= query.body["seq"]?.integer ?? -1 } ?? false
            let signed: SignedValue? = isKnown ? nil : item?.signed
            return KRPCBody(
                [
                    "id": id, "k": signed.map { .bytes($0.publicKey.bytes) }, "nodes": .bytes(nodes),
                    "seq": item?.signed.map { .integer($0.sequence) }, "sig": signed.map { .bytes($0.signature) },
                    "token": token,
                ], value: isKnown ? nil : item?.bencoded)
        }
        // We don't know our own address, so `self` has only the port. Other clients ignore that field, and get the address
        // that they have reported themselves, which no third party can influence.
        let ownPort: UInt16? = publications.providedPort(of: key, implied: port)
        var values: [Endpoint] = providers.providers(of: key, now: now).filter(isReachable)
        if let ownPort, let ip = table[asker]?.reportedIP, ip.isV4 { values.append(Endpoint(ip: ip, port: ownPort)) }
        return KRPCBody([
            "id": id, "nodes": .bytes(nodes), "self": ownPort.map { Bencode($0) }, "token": token,
            "values": values.isEmpty ? nil : .list(values.map { .bytes($0.compact) }),
        ])
    }

    private mutating func announce(_ query: KRPCMessage, from asker: Endpoint, now: Instant) throws(KRPCError) {
        let isImplied: Bool = query.body["implied_port"]?.integer ?? 0 != 0
        guard hasValidToken(query, from: asker.ip, now: now), let key = query.hash("info_hash"),
            let port = isImplied ? asker.port : query.body["port"]?.integer.flatMap({ UInt16(exactly: $0) }), port != 0
        else { throw .invalidQuery }
        try providers.add(Endpoint(ip: asker.ip, port: port), of: key, from: asker.source, now: now)
    }

    private mutating func put(_ query: KRPCMessage, from asker: Endpoint, _ context: inout DHTContext) throws(KRPCError)
    {
        guard hasValidToken(query, from: asker.ip, now: context.now),
            let item = query.item(salt: query.body["salt"]?.bytes ?? []), item.signed?.sequence ?? 0 >= 0
        else { throw .invalidQuery }
        // Most puts are replication, and need no second signature check.
        if items[item.key] != item, let defect = item.defect {
            if case .valueTooLarge = defect { throw .valueTooLarge }
            if case .saltTooLarge = defect { throw .saltTooLarge }
            throw .invalidSignature
        }
        try items.put(item, cas: query.body["cas"]?.integer, from: asker.source, &context)
    }

    private func token(for ip: IPAddress, now: Instant, age: UInt64 = 0) -> [UInt8] {
        let period: UInt64 = now.unixSeconds / Self.tokenPeriodSeconds &- age
        let input: [UInt8] = tokenSecret + ip.bytes + withUnsafeBytes(of: period.bigEndian) { Array($0) }
        return Array(Hash20(sha1Of: input[...]).bytes.prefix(8))
    }

    private func hasValidToken(_ query: KRPCMessage, from ip: IPAddress, now: Instant) -> Bool {
        let given: [UInt8]? = query.body["token"]?.bytes
        return given == token(for: ip, now: now) || given == token(for: ip, now: now, age: 1)
    }

    private mutating func charge(_ bytes: Int, to asker: Endpoint, now: Instant) -> Bool {
        if asker.ip.isLoopback { return true }
        var budget: TokenBucket =
            budgets[asker.source]
            ?? TokenBucket(burst: Self.responseBudget.burst, perSecond: Self.responseBudget.perSecond, now: now)
        let isAllowed: Bool = budget.take(Double(bytes), now: now)
        budgets[asker.source] = budget
        if !isAllowed { droppedCount += 1 }
        return isAllowed
    }
}
