/// A limit on the upload of a node: the sum of all connections and datagrams, in bytes on the wire.
///
/// In any interval, the node sends at most the interval's share of the limit plus twice `burst`, one for relaying and
/// one for serving. So a daily limit is spread over the day. A response that can't be shortened, such as one with block
/// headers, may exceed that, and then delays later ones.
public struct UploadLimit: Hashable, Sendable {
    /// The number of bytes per `period`.
    public let bytes: Int64
    /// The time that `bytes` refers to.
    public let period: Duration
    /// The maximum number of bytes that can be sent at once after an idle time.
    public let burst: Int64

    /// The minimum per second. Less isn't enough for a handshake, a Status and a header.
    public static let minBytesPerSecond: Int64 = 1024
    /// The minimum per day.
    public static let minBytesPerDay: Int64 = 86_400 * minBytesPerSecond
    /// The maximum per second, far more than any network card can send.
    public static let maxBytesPerSecond: Int64 = 1_000_000_000_000
    /// The maximum per day.
    public static let maxBytesPerDay: Int64 = 86_400 * maxBytesPerSecond

    /// Creates a limit per second, with a burst of one second. Returns nil if the value is out of range.
    public init?(bytesPerSecond: Int64) {
        guard (Self.minBytesPerSecond...Self.maxBytesPerSecond).contains(bytesPerSecond) else { return nil }
        (bytes, period, burst) = (bytesPerSecond, .seconds(1), bytesPerSecond)
    }

    /// Creates a limit per day, with a burst of half an hour, 2 % of the day. Returns nil if the value is out of
    /// range.
    public init?(bytesPerDay: Int64) {
        guard (Self.minBytesPerDay...Self.maxBytesPerDay).contains(bytesPerDay) else { return nil }
        (bytes, period, burst) = (bytesPerDay, .seconds(86_400), bytesPerDay / 48)
    }
}
