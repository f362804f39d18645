/// How many items to request from a peer at once: as many as it sends in about a second, so that a slow peer holds up little,
/// and a fast one isn't asked for crumbs.
struct RequestSize: Hashable, Sendable {
    /// Responses that are faster than this make requests larger.
    private static let fast = Duration.seconds(1)
    /// Responses that are slower make them smaller. Between the two lies the fixed delay of a long line, which smaller
    /// requests wouldn't shorten.
    private static let slow = Duration.seconds(3)

    private let range: ClosedRange<Int>
    private let enough: Duration
    private(set) var count: Int

    /// - Parameters:
    ///   - first: the size of a peer's first request.
    ///   - enough: requests don't grow if responses are faster than this.
    init(_ range: ClosedRange<Int>, first: Int, enough: Duration = .zero) {
        self.range = range
        self.enough = enough
        count = first
    }

    /// Records a response with `received` of `requested` items.
    mutating func responded(_ received: Int, of requested: Int, after latency: Duration) {
        if received < requested {
            // The peer has a limit of its own, usually of bytes.
            count = max(range.lowerBound, received)
        } else if latency < enough {
            return
        } else if latency < Self.fast {
            // At most twice as many as it has shown that it can send.
            count = min(range.upperBound, max(count, 2 * requested))
        } else if latency > Self.slow {
            count = max(range.lowerBound, count / 2)
        }
    }

    /// Records a response that came too late, or not at all.
    mutating func timedOut() { count = range.lowerBound }
}
