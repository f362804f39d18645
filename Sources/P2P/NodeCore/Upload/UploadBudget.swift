import StarlingDevP2P
import StarlingSansIO

/// The number of bytes that may be sent now, by class.
///
/// Each limit has two buckets. All classes are charged to the first, control messages and relaying also to the
/// second. Relaying is limited only by the second, so it may use the whole limit, however much is served. Serving is
/// limited by the first, so it gets the rest.
struct UploadBudget: Sendable {
    private struct Buckets: Sendable {
        var all: ByteBucket
        var relay: ByteBucket
    }

    private var buckets: [Buckets]
    /// The maximum size of one response, in bytes.
    let maxResponseBytes: Int
    private let secondsPerByte: Double

    init(_ limits: [UploadLimit], now: Instant) {
        buckets = limits.map { limit in
            let bucket = ByteBucket(bytes: limit.bytes, per: limit.period, burst: limit.burst, now: now)
            return Buckets(all: bucket, relay: bucket)
        }
        secondsPerByte = limits.map { $0.period.inSeconds / Double($0.bytes) }.max() ?? 0
        maxResponseBytes = limits.map { Int(clamping: $0.burst) }.min() ?? .max
    }

    var isLimited: Bool { !buckets.isEmpty }

    /// The time to send this many bytes at the strictest limit; zero without limits.
    func transmissionTime(for bytes: Int) -> Duration { .seconds(Double(bytes) * secondsPerByte) }

    mutating func charge(_ bytes: Int, _ kind: UploadClass, now: Instant) {
        for index in buckets.indices {
            buckets[index].all.charge(bytes, now: now)
            if kind != .serving { buckets[index].relay.charge(bytes, now: now) }
        }
    }

    /// Refunds the bytes that were reserved for a response.
    mutating func refund(_ bytes: Int, now: Instant) {
        for index in buckets.indices { buckets[index].all.refund(bytes, now: now) }
    }

    /// When a message of this class may be sent, if nothing else is sent before.
    func sendTime(for bytes: Int, _ kind: UploadClass) -> Instant? {
        guard kind != .control else { return nil }
        return buckets.map { (kind == .relay ? $0.relay : $0.all).moment(for: bytes) }.max()
    }

    /// Whether a message of this class may be sent now.
    func admits(_ bytes: Int, _ kind: UploadClass, now: Instant) -> Bool {
        sendTime(for: bytes, kind).map { $0 <= now } ?? true
    }

    /// The bytes that may be relayed now; `.max` without a limit.
    mutating func relayCapacity(now: Instant) -> Int {
        var capacity = Int64.max
        for index in buckets.indices { capacity = min(capacity, buckets[index].relay.available(now: now)) }
        return Int(clamping: max(0, capacity))
    }
}
