package import StarlingSansIO

/// What the node has measured about its own download link. All fetchers use it to tell a slow peer from a full link
/// (docs/specs/links.md).
///
/// The link is *full* while it carries at least half of its `capacity`. That time doesn't count against a request, because asking
/// another peer would only divide the link further.
@usableFromInline
package struct Downlink: Sendable {
    /// A response that is on its way.
    package struct Expectation: Sendable {
        package let connection: ConnectionID
        package let sentAt: Instant
        /// The size of the response, as far as it is known.
        package let bytes: Int
        /// The bytes that may arrive before the response begins to.
        fileprivate let bytesAhead: Int
        /// `fullTime` and the peer's `Transfer.bytes` at `sentAt`.
        fileprivate let fullTime: Duration
        fileprivate let transferred: Int
    }

    /// The slow messages of one peer.
    private struct Transfer: Sendable {
        var bytes: Int = 0
        /// When one last made progress; nil after its end.
        var progressedAt: Instant?
    }

    /// The capacity that is assumed until more is measured, in bytes per second: 0.25 Mbit/s.
    private static let minCapacity: Double = 31_250
    private static let minBudget: Int = 64 << 10
    /// The time over which the rate is measured. It also bounds how long the link counts as full after an arrival.
    package static let period: Duration = .milliseconds(500)
    /// How long a response may keep arriving before its request times out.
    package static let maxTransferTime: Duration = .seconds(256)
    /// How long a message still counts as arriving after it has made progress.
    private static let progressTime: Duration = .seconds(2)
    /// Fewer peers than this can't use up the budget.
    private static let minPeers: Int = 4

    private let timeoutScale: Int
    /// The highest recent rate, in bytes per second. It falls only while several peers are sending at once: one may just be slow.
    package private(set) var capacity: Double
    /// The end of the current period, and its bytes so far.
    private var sampleEnd: Instant = .init(nanoseconds: .min)
    private var sampleBytes: Double = 0
    private var fullUntil: Instant = .init(nanoseconds: .min)
    /// The total time for which the link was full, up to `fullUntil`.
    private var fullTime: Duration = .zero
    private var transfers: [ConnectionID: Transfer] = [:]
    /// The shortest round trip of each connection.
    package private(set) var roundTrips: [ConnectionID: Duration] = [:]

    @usableFromInline
    package init(timeoutScale: Int = 1) {
        self.timeoutScale = timeoutScale
        capacity = Self.minCapacity / Double(timeoutScale)
    }

    // MARK: Measuring

    package mutating func record(_ arrival: Arrival, from connection: ConnectionID, now: Instant) {
        if let roundTrip = arrival.roundTrip { roundTrips[connection] = roundTrip }
        guard arrival.bytes > 0 else { return }
        if now >= sampleEnd {
            if now < sampleEnd + Self.period, senderCount(now: now) > 1 {
                capacity = max(
                    capacity / 2, sampleBytes / Self.period.inSeconds, Self.minCapacity / Double(timeoutScale))
            }
            sampleEnd = now + Self.period
            sampleBytes = 0
        }
        sampleBytes += Double(arrival.bytes) * (Self.period / max(Self.period, arrival.duration))
        capacity = max(capacity, sampleBytes / Self.period.inSeconds)
        let start = max(fullUntil, now + (.zero - arrival.duration))
        fullUntil = max(fullUntil, min(start + time(for: arrival.bytes), now + Self.period))
        fullTime += max(.zero, fullUntil - start)
        guard arrival.isPartial || transfers[connection]?.progressedAt != nil else { return }
        transfers[connection, default: Transfer()].bytes += arrival.bytes
        transfers[connection]?.progressedAt = arrival.isPartial ? now : nil
    }

    package mutating func remove(_ connection: ConnectionID) {
        transfers[connection] = nil
        roundTrips[connection] = nil
    }

    /// Whether the link is full, and messages are waiting for it.
    package func isContended(now: Instant) -> Bool { fullUntil > now && senderCount(now: now) > 0 }

    /// Whether a message from a peer is arriving slowly but steadily.
    package func isArriving(from connection: ConnectionID, now: Instant) -> Bool {
        transfers[connection].map { isArriving($0, now) } ?? false
    }

    private func isArriving(_ transfer: Transfer, _ now: Instant) -> Bool {
        transfer.progressedAt.map { now - $0 < Self.progressTime * timeoutScale } ?? false
    }

    private func senderCount(now: Instant) -> Int { transfers.values.count { isArriving($0, now) } }

    /// How long some bytes keep the link full.
    private func time(for bytes: Int) -> Duration { .seconds(2 * Double(bytes) / capacity) }

    // MARK: Requests

    /// The bytes that may be requested and not yet received: what the link carries in a second.
    package var budget: Int { max(Self.minBudget, Int(capacity) * timeoutScale) }

    /// The part of `budget` that these responses take. One peer takes at most a quarter, whatever sizes it has announced.
    package func load(of responses: some Sequence<Expectation>) -> Int {
        var bytes: [ConnectionID: Int] = [:]
        for response in responses { bytes[response.connection, default: 0] += response.bytes }
        return bytes.values.reduce(0) { $0 + min($1, budget / Self.minPeers) }
    }

    /// Returns the record of a request that is sent now.
    ///
    /// - Parameter ahead: the size of the responses that are already on their way.
    package func expect(bytes: Int, from connection: ConnectionID, ahead: Int, now: Instant) -> Expectation {
        Expectation(
            connection: connection, sentAt: now, bytes: bytes, bytesAhead: ahead + budget,
            fullTime: fullTime - max(.zero, fullUntil - min(fullUntil, now)),
            transferred: transfers[connection]?.bytes ?? 0)
    }

    /// When the link will have had room for a response during `patience`. Further arrivals may postpone it, so ask again then.
    ///
    /// A full link excuses a silent peer only until the earlier responses would have arrived. After that, the peer's own bytes must
    /// arrive, at half of an equal share of the link or more. So neither an announced size nor other peers' traffic buys it time.
    package func lateTime(of response: Expectation, patience: Duration, now: Instant) -> Instant {
        let own = (transfers[response.connection]?.bytes ?? 0) - response.transferred
        let credited = min(own, 2 * response.bytes + response.bytesAhead) * 2 * max(1, senderCount(now: now))
        return response.sentAt + patience + min(fullTime - response.fullTime, time(for: response.bytesAhead + credited))
    }
}
