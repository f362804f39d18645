public import StarlingDevP2P
public import StarlingSansIO

/// A per-connection quota for messages that cost a signature check and turned out to be useless. Above it, `discard`
/// messages unchecked.
///
/// Exceeding it isn't a protocol violation: an honest peer relays what it has accepted, and nodes may disagree on that.
public struct UselessChecks: Sendable {
    /// The maximum number of useless messages per `period`.
    package static let limit: Int = 256
    private static let period: Duration = .seconds(10)

    private var counts: [ConnectionID: (count: Int, since: Instant)] = [:]

    /// Creates a quota of 256 messages in 10 s for each connection.
    public init() {}

    /// Counts a useless message.
    public mutating func note(_ connection: ConnectionID, now: Instant) {
        counts = counts.filter { now - $0.value.since < Self.period }
        counts[connection, default: (0, now)].count += 1
    }

    /// Whether the connection has used up its quota.
    public func isExceeded(by connection: ConnectionID, now: Instant) -> Bool {
        guard let (count, since) = counts[connection] else { return false }
        return count >= Self.limit && now - since < Self.period
    }
}
