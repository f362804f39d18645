import DevP2P
import SansIO

/// A peer that may have the state.
struct StatePeer: Sendable {
    /// How long a peer isn't asked that didn't have the state, or was wrong.
    private static let pause = Duration.seconds(10)

    let peer: Peer
    var pausedUntil = Instant(nanoseconds: .min)
    /// The size of responses in KiB. A response takes twenty times its size in memory while it is checked, and is fetched again if
    /// this node ends before that. So it is only as large as a long line needs: two of 64 KiB within 50 ms are 2.5 MB a second.
    private(set) var size = RequestSize(32...512, first: 64, enough: .milliseconds(50))
    /// The usual time that it takes for a response; nil before the first useful one. A moving average.
    private(set) var latency: Duration?
    /// How often in a row it was much slower than others, or gave much less.
    private(set) var setbacks = 0
    /// The number of consecutive responses without data.
    private var absences: Int = 0
    /// Whether a request has timed out since its last useful response.
    private var hasTimedOut: Bool = false

    init(peer: Peer) { self.peer = peer }

    /// The soft limit of its next response.
    var bytes: Int { size.count << 10 }

    /// Whether it sends trie nodes: snap/2 has access lists in their place.
    var hasNodes: Bool { peer.version == 1 }

    /// Whether its latest responses were empty, late or far smaller than those of other peers.
    var isFailing: Bool { absences >= 4 || setbacks >= 2 || hasTimedOut }

    mutating func responded(to request: StateRequest, bytes: Int, now: Instant) {
        // A short response says nothing about a longer one.
        guard bytes >= request.bytes / 2 else { return }
        size.responded(request.bytes >> 10, of: request.bytes >> 10, after: now - request.sentAt)
    }

    /// It has sent what was asked for, or a good part of it.
    mutating func served(after latency: Duration) {
        self.latency = self.latency.map { $0 + (latency - $0) / 8 } ?? latency
        (setbacks, absences, hasTimedOut) = (0, 0, false)
    }

    /// It has sent no data. A single such response may be transient, so the first pauses are short.
    mutating func lacked(now: Instant) {
        pausedUntil = max(pausedUntil, now + min(Self.pause, .milliseconds(250 << Int64(min(absences, 6)))))
        absences += 1
    }

    mutating func pause(now: Instant) { pausedUntil = now + Self.pause }

    /// Others do much better, and are asked in its place: for longer each time.
    mutating func fallBehind(now: Instant) {
        size.timedOut()
        pausedUntil = now + .seconds(10 << Int64(min(setbacks, 4)))
        setbacks += 1
    }

    mutating func timedOut(now: Instant) {
        hasTimedOut = true
        size.timedOut()
        pause(now: now)
    }
}
