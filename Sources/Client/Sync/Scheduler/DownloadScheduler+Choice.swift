import DevP2P
import SansIO

// Chooses the peer for the next request, and the requests that other peers take over.
extension DownloadScheduler {
    /// How long a response that is arriving keeps its work, if `copies` others are arriving too.
    ///
    /// Either the peer trickles or this node's link is full, and only a second copy can tell. Further copies would divide
    /// a full link again, so they wait far longer.
    static func transferAllowance(copies: Int) -> Duration { copies == 0 ? .seconds(16) : .seconds(256) }

    /// Returns a peer's offer, even during its pause; nil if it can't take another request of this kind.
    func offer(_ kind: DownloadKind, of connection: ConnectionID) -> DownloadOffer? {
        guard let record = peers[connection], record[kind].hasRoom(lanes[kind.rawValue].policy),
            let (peer, usesSnap) = record.session(for: kind)
        else { return nil }
        return DownloadOffer(
            kind: kind, peer: peer, usesSnap: usesSnap, size: record[kind].size.count, earliest: record.earliest,
            latest: record.latest)
    }

    /// The peers that can take a request now: those with the fewest pending ones first, and among them the fastest.
    ///
    /// - Parameters:
    ///   - preferred: a peer that comes before all others, unless it has failed.
    ///   - isTrial: whether the peer that has waited longest comes first instead.
    func offers(_ kind: DownloadKind, preferring preferred: ConnectionID?, isTrial: Bool, now: Instant)
        -> [DownloadOffer]
    {
        let ranked = peers.compactMap { connection, record -> (DownloadOffer, (Int, Int, Double, ConnectionID))? in
            let performance = record[kind]
            guard !performance.isPaused(now: now), let offer = offer(kind, of: connection) else { return nil }
            let tier = isTrial ? 0 : connection == preferred && performance.failures == 0 ? -1 : performance.failures
            let cost = isTrial ? Double(performance.askedAt.nanoseconds) : -performance.rate(now: now)
            return (offer, (performance.pendingCount, tier, cost, connection))
        }
        return ranked.sorted { $0.1 < $1.1 }.map(\.0)
    }

    /// Whether the next request should try another peer. Otherwise one that is never asked could never prove to be faster.
    /// Trials are rare enough that peers which hang can't double the time of a download.
    func isTrialDue(_ kind: DownloadKind, now: Instant) -> Bool {
        let lane = lanes[kind.rawValue]
        return lane.nextTrial <= now && (lane.answeredAt + lane.policy.patience >= now || activeCount(of: kind) > 0)
    }

    /// The number of pending requests that weren't taken over.
    func activeCount(of kind: DownloadKind) -> Int { pending.count { $0.kind == kind && !$0.isReleased } }

    /// Whether the limit of pending requests allows another one, besides `others` that the downloader counts.
    func hasRoom(for kind: DownloadKind, besides others: Int = 0) -> Bool {
        activeCount(of: kind) + others < lanes[kind.rawValue].policy.maxCount
    }

    /// Until when a request's work stays with its peer because the response is arriving; nil if none is.
    func transferEnd(of connection: ConnectionID, since: Instant, copies: Int, now: Instant) -> Instant? {
        guard let record = peers[connection], record.isArriving(now: now), let peer = record.eth ?? record.snap else {
            return nil
        }
        return min(record.arrivingUntil, since + peer.scaled(Self.transferAllowance(copies: copies)))
    }

    /// When a free peer may take a request over: once it would have delivered the work twice itself, and after the patience.
    private func lateTime(of request: DownloadRequest, for offer: DownloadOffer, _ now: Instant) -> Instant? {
        guard request.kind == offer.kind, !request.isReleased, request.peer.connection != offer.peer.connection,
            let own = peers[offer.peer.connection]?[offer.kind],
            let holder = peers[request.peer.connection]?[offer.kind]
        else { return nil }
        let since = request.waitingSince
        let patience = request.peer.scaled(lanes[offer.kind.rawValue].policy.patience)
        // A response may be queued behind the copy that is arriving.
        let late = since + max(patience * (request.arrivingCopies > 0 ? 3 : 1), own.requestTime * 2)
        // A full link would have slowed both peers.
        if request.arrivingCopies == 0, holder.slowest.latency > own.slowest.latency * 2 + patience { return late }
        let transfer = transferEnd(of: request.peer.connection, since: since, copies: request.arrivingCopies, now: now)
        return max(late, transfer ?? late)
    }

    /// Releases and returns the oldest request that is late by the measure of a free peer.
    mutating func takeOver(by offer: inout DownloadOffer, now: Instant) -> DownloadRequest? {
        guard let index = pending.firstIndex(where: { lateTime(of: $0, for: offer, now) ?? .distantFuture <= now })
        else { return nil }
        let request = pending[index]
        pending[index].isReleased = true
        let isArriving = peers[request.peer.connection]?.isArriving(now: now) ?? false
        offer.arrivingCopies = request.arrivingCopies + (isArriving ? 1 : 0)
        return request
    }

    /// Sets the time at which a pause ends, or a request becomes late for one of the peers that are still free.
    mutating func scheduleWakeUp(of kind: DownloadKind, free: [DownloadOffer], now: Instant) {
        var earliest: Instant?
        func note(_ moment: Instant?) { if let moment, moment > now { earliest = .earliest(earliest, moment) } }
        for record in peers.values { note(record[kind].pause?.until) }
        for offer in free {
            for request in pending { note(lateTime(of: request, for: offer, now)) }
        }
        lanes[kind.rawValue].wakeUp = earliest
    }

    /// Records that nothing of a kind is missing.
    mutating func setIdle(_ kind: DownloadKind) {
        if lanes[kind.rawValue].wakeUp != nil { lanes[kind.rawValue].wakeUp = nil }
    }
}
