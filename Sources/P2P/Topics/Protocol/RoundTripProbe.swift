package import StarlingSansIO

/// Schedules and times the round-trip probes to one peer: an empty GetBlocks in `blocks/1`, or a Ping in `st.piece/1`.
package struct RoundTripProbe: Sendable {
    private var pending: (id: UInt64, sentAt: Instant)?
    private var next: Instant?
    /// The interval until the next probe. It doubles each time: the first measurements may be inflated by load, but a
    /// connection's latency hardly changes later.
    private var pause = Duration.seconds(60)

    package init() {}

    /// Starts a probe and returns its request id; nil if none is due. The id is random, so that a peer can't respond in
    /// advance to seem nearer, and has its top bit set, so that it differs from the ids of other requests.
    package mutating func begin(now: Instant, random: inout NodeRandom) -> UInt64? {
        guard pending == nil, next.map({ $0 <= now }) ?? true else { return nil }
        let id = random.next() | 1 << 63
        pending = (id, now)
        next = now + pause
        pause += pause
        return id
    }

    /// Ends the probe with this id and returns its round-trip time; nil if the response belongs to another request.
    package mutating func end(_ id: UInt64, now: Instant) -> Duration? {
        guard let request = pending, request.id == id else { return nil }
        pending = nil
        return now - request.sentAt
    }
}
