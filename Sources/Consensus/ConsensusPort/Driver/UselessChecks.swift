package import DevP2P
package import SansIO

/// Counts the messages of each connection that were checked and of no use. To learn who has signed a message costs a signature recovery, so
/// a peer that sends much that nobody needs isn't listened to for a while.
///
/// An honest peer may send some: it passes on what it has taken itself, and nodes may differ in that. So nobody is blamed.
package struct UselessChecks: Sendable {
    /// The number of useless messages in `period`.
    package static let limit: Int = 256
    private static let period: Duration = .seconds(10)

    private var counts: [ConnectionID: (count: Int, since: Instant)] = [:]

    package init() {}

    package mutating func note(_ connection: ConnectionID, now: Instant) {
        counts = counts.filter { now - $0.value.since < Self.period }
        counts[connection, default: (0, now)].count += 1
    }

    /// Whether messages of this connection are dropped now.
    package func isExceeded(by connection: ConnectionID, now: Instant) -> Bool {
        guard let (count, since) = counts[connection] else { return false }
        return count >= Self.limit && now - since < Self.period
    }
}
