import StarlingBencode
import StarlingPrimitives
import StarlingSansIO

/// The provider records that other nodes have announced.
struct ProviderStore: Sendable {
    private struct Record {
        let provider: Endpoint
        let source: Endpoint
        let expiry: Instant
    }

    /// Longer than two announcement intervals, so that a record survives one lost announcement.
    private static let lifetime: Duration = .seconds(46 * 60)
    /// All fit in one response.
    static let maxPerKey: Int = 100
    /// For several clients behind one NAT.
    private static let maxPerKeyAndSource: Int = 4

    /// The oldest first.
    private var records: [Hash20: [Record]] = [:]
    /// About 20 MB.
    private var quota: Quota = Quota(capacity: 131_072)

    var count: Int { quota.total }

    func providers(of key: Hash20, now: Instant) -> [Endpoint] {
        (records[key] ?? []).filter { $0.expiry > now }.map(\.provider)
    }

    mutating func add(_ provider: Endpoint, of key: Hash20, from source: Endpoint, now: Instant) throws(KRPCError) {
        var list: [Record] = records[key] ?? []
        let own: [Int] = list.indices.filter { list[$0].source == source }
        var replaced: Int? = list.firstIndex { $0.provider == provider }
        if replaced == nil, own.count >= Self.maxPerKeyAndSource { replaced = own.first }
        if replaced == nil {
            guard quota.allows(source), count < quota.capacity else { throw .storageFull }
            if list.count >= Self.maxPerKey { replaced = 0 }
        }
        if let replaced { quota.charge(-1, to: list.remove(at: replaced).source) }
        quota.charge(1, to: source)
        records[key] = list + [Record(provider: provider, source: source, expiry: now + Self.lifetime)]
    }

    mutating func removeExpired(now: Instant) {
        for (key, list) in records.filter({ $0.value[0].expiry <= now }) {
            for record in list where record.expiry <= now { quota.charge(-1, to: record.source) }
            let rest: [Record] = list.filter { $0.expiry > now }
            records[key] = rest.isEmpty ? nil : rest
        }
    }
}
