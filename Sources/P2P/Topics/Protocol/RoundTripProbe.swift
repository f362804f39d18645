package import SansIO

/// Schedules and times the round-trip probes to one peer: an empty GetBlocks in `blocks/1`, or a Ping in `st.piece/1`.
package struct RoundTripProbe: Sendable {
    private var pending: (id: UInt64, sentAt: Instant)?
    private var next: Instant?
    /// It doubles: the first measurements may fall into a busy time, but a connection's distance hardly changes.
    private var pause = Duration.seconds(60)

    package init() {}

    /// The id of a request to send now; nil if none is due. It is random, so that a peer can't respond in advance and
    /// seem nearer than it is, and above the ids of other requests.
    package mutating func begin(now: Instant, random: inout NodeRandom) -> UInt64? {
        guard pending == nil, next.map({ $0 <= now }) ?? true else { return nil }
        let id = random.next() | 1 << 63
        pending = (id, now)
        next = now + pause
        pause += pause
        return id
    }

    /// The round trip that a response ends; nil if it belongs to another request.
    package mutating func end(_ id: UInt64, now: Instant) -> Duration? {
        guard let request = pending, request.id == id else { return nil }
        pending = nil
        return now - request.sentAt
    }
}
