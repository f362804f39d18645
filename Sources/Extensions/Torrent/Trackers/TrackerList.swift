import StarlingNodeRecord
import StarlingPrimitives
import StarlingSansIO

/// The trackers of one torrent, and when to announce to each.
struct TrackerList: Sendable {
    private struct Tracker: Sendable {
        let url: SourceURL
        var nextAnnounce: Instant = Instant(nanoseconds: 0)
        /// The time of an announce for a stalled download, or after `announceEarly`. Each one doubles the interval.
        var nextEarlyAnnounce: Instant = .distantFuture
        var earlyInterval: Int64 = firstEarlyInterval
        var isPrompted: Bool = false
        var pending: (ticket: UInt64, isComplete: Bool)?
        /// Whether the last successful announce reported a complete download; nil before the first one.
        var knowsComplete: Bool?
        var failures: Int = 0
        var problem: String?

        func due(isStalled: Bool) -> Instant {
            isStalled || isPrompted ? min(nextAnnounce, nextEarlyAnnounce) : nextAnnounce
        }
    }

    /// In seconds.
    private static let firstEarlyInterval: Int64 = 30
    private static let maxInterval: Int64 = 86_400

    private var trackers: [Tracker]

    init(urls: [String]) { trackers = urls.compactMap(SourceURL.init(tracker:)).map { Tracker(url: $0) } }

    func nextAnnounce(isStalled: Bool) -> Instant? {
        trackers.filter { $0.pending == nil }.map { $0.due(isStalled: isStalled) }.min()
    }

    /// The trackers' problems as text. Trackers whose last announce failed come last.
    var problems: [String] {
        (trackers.filter { $0.failures == 0 } + trackers.filter { $0.failures > 0 }).compactMap { tracker in
            let problem = tracker.problem ?? (tracker.knowsComplete == nil ? "no response yet" : nil)
            return problem.map { "tracker \(quoted(tracker.url.text)): \($0)" }
        }
    }

    mutating func announceEarly() { for index in trackers.indices { trackers[index].isPrompted = true } }

    /// Submits the announces that are due.
    mutating func advance(_ state: Announce, isStalled: Bool, _ resources: inout TorrentResources) {
        let now = resources.now
        for index in trackers.indices where trackers[index].pending == nil {
            let tracker = trackers[index]
            let hasCompleted = state.left == 0 && tracker.knowsComplete == false
            guard now >= tracker.due(isStalled: isStalled) || hasCompleted && tracker.failures == 0 else { continue }
            var announce = state
            announce.event = tracker.knowsComplete == nil ? .started : hasCompleted ? .completed : .periodic
            let ticket = resources.announcer.submit(announce, to: tracker.url, for: resources.current.key, now: now)
            trackers[index].pending = (ticket, state.left == 0)
            trackers[index].isPrompted = false
            trackers[index].earlyInterval =
                now < tracker.nextAnnounce ? min(Self.maxInterval, 2 * tracker.earlyInterval) : Self.firstEarlyInterval
        }
    }

    func stop(_ state: Announce, _ resources: inout TorrentResources) {
        var announce = state
        announce.event = .stopped
        for tracker in trackers {
            resources.announcer.stop(
                announce, at: tracker.url, after: tracker.pending?.ticket, isRegistered: tracker.knowsComplete != nil,
                now: resources.now)
        }
    }

    /// Schedules the next announce, and returns the peers that may be dialed.
    mutating func ended(_ ticket: UInt64, _ result: AnnounceResult, _ resources: inout TorrentResources) -> [Endpoint] {
        guard let index = trackers.firstIndex(where: { $0.pending?.ticket == ticket }) else { return [] }
        var tracker = trackers[index]
        defer { trackers[index] = tracker }
        let pending = tracker.pending.take()
        switch result {
        case .failure(let problem):
            tracker.problem = problem
            tracker.failures += 1
            tracker.nextAnnounce = resources.now + .seconds(5 << min(8, tracker.failures))
            tracker.nextEarlyAnnounce = .distantFuture
            resources.metrics.failedFetches += 1
            return []
        case .peers(let peers, let interval, let minInterval, let source):
            tracker.knowsComplete = pending?.isComplete
            tracker.failures = 0
            tracker.nextAnnounce = resources.now + .seconds(min(Self.maxInterval, max(10, interval)))
            tracker.nextEarlyAnnounce =
                resources.now + .seconds(min(Self.maxInterval, max(tracker.earlyInterval, minInterval)))
            func isAllowed(_ peer: Endpoint) -> Bool { RelayRules.mayName(peer.ip, port: peer.port, from: source) }
            tracker.problem = peers.first { !isAllowed($0) }.map {
                "its peer \($0) is ignored, because the address is local or reserved, or the port is below 1025"
            }
            return peers.filter(isAllowed)
        }
    }
}
