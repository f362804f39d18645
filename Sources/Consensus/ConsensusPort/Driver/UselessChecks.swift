public import DevP2P
public import SansIO

/// A quota per connection for messages that cost an engine a signature check and were of no use. Above it, `discard` them unchecked.
///
/// Exceeding it is no offence: an honest peer relays what it has accepted, and nodes may differ in that.
public struct UselessChecks: Sendable {
    /// The number of useless messages in `period`.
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

    /// Whether messages of this connection are dropped now.
    public func isExceeded(by connection: ConnectionID, now: Instant) -> Bool {
        guard let (count, since) = counts[connection] else { return false }
        return count >= Self.limit && now - since < Self.period
    }
}
