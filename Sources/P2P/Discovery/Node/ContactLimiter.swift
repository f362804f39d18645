import StarlingPrimitives
import StarlingSansIO

/// Rate-limits unsolicited packets to addresses at which no node has responded yet.
///
/// Peers can relay any number of nodes at a victim's address, each of which would be contacted. So an address gets a
/// few packets, and after that one every 15 seconds, until a node responds there. Addresses of local networks are
/// exempt, because they aren't accepted from peers on the internet (`RelayRules`).
struct ContactLimiter: Sendable {
    static let perAddress = (burst: 4.0, perSecond: 1.0 / 15)
    /// The number of addresses remembered: at least this many of the latest, at most twice as many.
    private static let capacity = 4096

    private var buckets = BoundedMap<DatagramSource, TokenBucket>(capacity: capacity)

    /// Whether `admit` would allow a packet now.
    func hasRoom(for endpoint: Endpoint, now: Instant) -> Bool {
        guard !endpoint.ip.isLAN, var bucket = buckets[DatagramSource(endpoint)] else { return true }
        return bucket.take(now: now)
    }

    /// Charges a packet to this address; false if it must not be sent.
    mutating func admit(_ endpoint: Endpoint, now: Instant) -> Bool {
        guard !endpoint.ip.isLAN else { return true }
        let source = DatagramSource(endpoint)
        var bucket =
            buckets[source]
            ?? TokenBucket(burst: Self.perAddress.burst, perSecond: Self.perAddress.perSecond, now: now)
        let isAdmitted = bucket.take(now: now)
        buckets[source] = bucket
        return isAdmitted
    }

    /// Resets the limit of an address at which a node has responded.
    mutating func answered(at endpoint: Endpoint) {
        let source = DatagramSource(endpoint)
        if buckets[source] != nil { buckets[source] = nil }
    }
}
