/// Counters of `NodeDiscovery` since its start.
package struct DiscoveryCounters: Hashable, Sendable {
    /// Datagrams passed to `receive`, including those that are not discovery packets.
    package var datagramsReceived: UInt64 = 0
    /// Datagrams sent.
    package var datagramsSent: UInt64 = 0
    /// The bytes of the datagrams received.
    package var bytesReceived: UInt64 = 0
    /// The bytes of the datagrams sent.
    package var bytesSent: UInt64 = 0
    /// Datagrams dropped by the rate limits.
    package var rateLimited: UInt64 = 0
    /// Datagrams that are not discovery packets or can't be decoded.
    package var malformed: UInt64 = 0
    /// Packets past their expiration.
    package var expired: UInt64 = 0
    /// Responses without a matching request.
    package var unsolicited: UInt64 = 0
    /// Requests from peers without an endpoint proof.
    package var unproved: UInt64 = 0
    /// This node's queries for nodes or a record that succeeded.
    package var queriesAnswered: UInt64 = 0
    /// This node's queries for nodes or a record that failed. An empty discv4 response counts as a failure.
    package var queriesFailed: UInt64 = 0
    /// Pings without a pong in time.
    package var pingsFailed: UInt64 = 0
    /// Lookups that have ended.
    package var lookups: UInt64 = 0
    /// `found` effects.
    package var found: UInt64 = 0

    /// All counters zero.
    package init() {}

    mutating func countSent(bytes: Int) {
        datagramsSent += 1
        bytesSent += UInt64(bytes)
    }

    mutating func count(_ reason: DropReason) {
        switch reason {
        case .rateLimited: rateLimited += 1
        case .malformed: malformed += 1
        case .expired: expired += 1
        case .unsolicited: unsolicited += 1
        case .unproved: unproved += 1
        }
    }
}
