import DevP2P
import SansIO

/// The state downloader's view of a `snap` peer.
struct StatePeer: Sendable {
    /// The back-off after an invalid response or a timeout, and the maximum after an empty response.
    private static let pause = Duration.seconds(10)

    let peer: Peer
    var pausedUntil = Instant(nanoseconds: .min)
    /// The response size to request, in KiB. A response takes twenty times its size in memory while it is checked, and
    /// is refetched if the node stops before that. So it is only as large as the link's latency requires: two responses
    /// of 64 KiB within 50 ms are 2.5 MB/s.
    private(set) var size = RequestSize(32...512, first: 64, minLatency: .milliseconds(50))
    /// The moving average of its latency; nil before the first useful response.
    private(set) var latency: Duration?
    /// The number of back-offs since its last useful response: it was much slower than other peers, or its response was
    /// undersized or oversized.
    private(set) var slowStreak = 0
    /// The number of consecutive responses without data.
    private var emptyResponses: Int = 0
    /// Whether a request has timed out since its last useful response.
    private var hasTimedOut: Bool = false

    init(peer: Peer) { self.peer = peer }

    /// The soft limit of its next response.
    var bytes: Int { size.count << 10 }

    /// Whether its protocol version has trie node requests. snap/2 has access lists in their place.
    var hasNodes: Bool { peer.version == 1 }

    /// Whether its latest responses were empty, late, oversized, or far smaller than those of other peers.
    var isFailing: Bool { emptyResponses >= 4 || slowStreak >= 2 || hasTimedOut }

    mutating func responded(to request: StateRequest, bytes: Int, now: Instant) {
        // A short response says nothing about a longer one.
        guard bytes >= request.bytes / 2 else { return }
        size.responded(request.bytes >> 10, of: request.bytes >> 10, after: now - request.sentAt)
    }

    /// Records a complete or reasonably large response.
    mutating func served(after latency: Duration) {
        self.latency = self.latency.map { $0 + (latency - $0) / 8 } ?? latency
        (slowStreak, emptyResponses, hasTimedOut) = (0, 0, false)
    }

    /// Records an empty response. A single one may be transient, so the first pauses are short.
    mutating func respondedEmpty(now: Instant) {
        pausedUntil = max(pausedUntil, now + min(Self.pause, .milliseconds(250 << Int64(min(emptyResponses, 6)))))
        emptyResponses += 1
    }

    mutating func pause(now: Instant) { pausedUntil = now + Self.pause }

    /// Backs off exponentially, because other peers perform much better, or because its response exceeded
    /// `StateRequest.maxResponseBytes`.
    mutating func backOff(now: Instant) {
        size.timedOut()
        pausedUntil = now + .seconds(10 << Int64(min(slowStreak, 4)))
        slowStreak += 1
    }

    mutating func timedOut(now: Instant) {
        hasTimedOut = true
        size.timedOut()
        pause(now: now)
    }
}
