package import StarlingNodeRecord
package import StarlingPrimitives
package import StarlingSansIO

extension KademliaTable {
    /// The time of the next liveness check; nil while the table is empty.
    package var deadline: Instant? { revalidation.deadline }

    /// Returns a node whose liveness is to be checked now by a ping, and schedules the next check; nil if none is due.
    ///
    /// The owner calls it until it returns nil, and skips a node with a pending ping.
    package mutating func popCheck(now: Instant, random: inout NodeRandom) -> NodeContact? {
        revalidation.pop(now: now, random: &random).flatMap { self[$0]?.contact }
    }

    /// Records a passed liveness check at `endpoint`. Ignored if the entry's endpoint has changed since.
    ///
    /// - Complexity: O(bucket).
    package mutating func checkSucceeded(
        _ id: NodeID, at endpoint: Endpoint, by version: DiscoveryVersion = .v4, now: Instant,
        random: inout NodeRandom
    ) {
        let bucket = bucketIndex(of: id)
        guard let index = buckets[bucket].index(of: id),
            buckets[bucket].contacts[index].udpEndpoint == endpoint
        else { return }
        markLive(bucket, index, DiscoveryVersions(version), now: now, random: &random)
    }

    /// Records a failed liveness check at `endpoint`. If that removes the entry, returns the replacement that was
    /// promoted, which is not verified yet.
    ///
    /// - Complexity: O(bucket).
    @discardableResult
    package mutating func checkFailed(
        _ id: NodeID, at endpoint: Endpoint, by version: DiscoveryVersion = .v4, now: Instant,
        random: inout NodeRandom
    ) -> NodeContact? {
        let bucket = bucketIndex(of: id)
        guard let index = buckets[bucket].index(of: id),
            buckets[bucket].contacts[index].udpEndpoint == endpoint
        else { return nil }
        guard markFailed(bucket, index, version) else { return remove(id, now: now, random: &random) }
        revalidation.put(id, in: .fast, now: now, random: &random)
        return nil
    }
}
