import StarlingBencode
import StarlingDevP2P
import StarlingPrimitives
import StarlingSansIO

/// The items that a node holds, and when to replicate each.
struct ItemStore: Sendable {
    /// With 30 % of the nodes leaving each hour, all 8 holders of an item leave within this time once in two million times.
    private static let replicationInterval: Duration = .seconds(30 * 60)
    /// The source of the node's own puts, which have no quota.
    static let local: Endpoint = Endpoint(ip: .unspecified, port: 0)

    private var items: [Hash20: (item: DHTItem, source: Endpoint)] = [:]
    /// About 10 MB.
    private var quota: Quota = Quota(capacity: 8192)
    private var replication: DeadlineHeap<Hash20> = DeadlineHeap()

    var count: Int { items.count }
    /// In no particular order.
    var keys: some Collection<Hash20> { items.keys }
    var deadline: Instant? { replication.next }

    subscript(key: Hash20) -> DHTItem? { items[key]?.item }

    /// Stores a valid item. A put postpones our own replication, so usually only one holder replicates in each interval.
    mutating func put(
        _ item: DHTItem, cas: Int64?, from source: Endpoint, _ context: inout DHTContext
    ) throws(KRPCError) {
        let key: Hash20 = item.key
        if let old = items[key] {
            guard item.mayReplace(old.item, cas: cas) else {
                throw cas == nil || cas == old.item.sequence ? .sequenceTooLow : .casMismatch
            }
            items[key] = (item, old.source)
        } else {
            guard source == Self.local || quota.allows(source) else { throw .storageFull }
            if count >= quota.capacity { evict() }
            items[key] = (item, source)
            quota.charge(1, to: source)
        }
        replication.set(key, to: context.time(after: Self.replicationInterval))
    }

    mutating func remove(_ key: Hash20) {
        guard let old = items.removeValue(forKey: key) else { return }
        quota.charge(-1, to: old.source)
        replication.set(key, to: nil)
    }

    /// Returns the next item that is due for replication, and schedules its next one.
    mutating func popDue(_ context: inout DHTContext) -> DHTItem? {
        guard let key = replication.popDue(context.now) else { return nil }
        replication.set(key, to: context.time(after: Self.replicationInterval))
        return self[key]
    }

    /// Replicated items never expire, so a full store drops one from the source that has the most.
    private mutating func evict() {
        let ranks: [(Int, Hash20)] = items.map { (quota[$0.value.source], $0.key) }
        if let (_, key) = ranks.max(by: <) { remove(key) }
    }
}
