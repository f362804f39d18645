/// The adaptive number of items per request: as many as the peer sends in about a second, so that a slow peer delays
/// little, and a fast one isn't limited by round trips.
struct RequestSize: Hashable, Sendable {
    /// Responses that are faster than this make requests larger.
    private static let fast = Duration.seconds(1)
    /// Slower responses make them smaller. The gap between the two allows for a high-latency link, on which smaller
    /// requests wouldn't be faster.
    private static let slow = Duration.seconds(3)

    private let range: ClosedRange<Int>
    private let minLatency: Duration
    private(set) var count: Int
    /// Whether the peer has a limit of its own, usually of bytes, that a response has reached.
    private var isLimited: Bool = false

    /// - Parameters:
    ///   - first: the size of a peer's first request.
    ///   - minLatency: requests don't grow if responses are faster than this.
    init(_ range: ClosedRange<Int>, first: Int, minLatency: Duration = .zero) {
        self.range = range
        self.minLatency = minLatency
        count = first
    }

    /// The size of the smallest request.
    var least: Int { range.lowerBound }

    /// Whether requests can't grow any further.
    var isLargest: Bool { count == range.upperBound || isLimited }

    /// Records a response with `received` of `requested` items.
    mutating func responded(_ received: Int, of requested: Int, after latency: Duration) {
        if received < requested {
            isLimited = true
            count = max(range.lowerBound, received)
        } else if latency < minLatency {
            return
        } else if latency < Self.fast {
            // At most twice the size that the peer has just served.
            count = min(range.upperBound, max(count, 2 * requested))
        } else if latency > Self.slow {
            count = max(range.lowerBound, count / 2)
        }
    }

    /// Records a late or missing response.
    mutating func timedOut() {
        count = range.lowerBound
        isLimited = false
    }
}
