import StarlingDevP2P
import StarlingSansIO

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
        // Copies of late work may be wasted, so they are small until the peer has shown that it can do better.
        let deliveredAt = record[kind].deliveredAt
        let isUnproven = pending.contains { $0.kind == kind && $0.isReleased && $0.sentAt >= deliveredAt }
        return DownloadOffer(
            kind: kind, peer: peer, usesSnap: usesSnap,
            size: isUnproven ? record[kind].size.least : record[kind].size.count, earliest: record.earliest,
            latest: record.latest)
    }

    /// The peers that can take a request now: first the one that is likely to deliver it soonest.
    ///
    /// - Parameters:
    ///   - preferred: a peer that comes before all others, unless it has failed or is slow.
    ///   - isTrial: whether the peer that has waited longest comes first instead.
    func offers(_ kind: DownloadKind, preferring preferred: ConnectionID?, isTrial: Bool, now: Instant)
        -> [DownloadOffer]
    {
        let patience = lanes[kind.rawValue].policy.patience
        let ranked = peers.compactMap { connection, record -> (DownloadOffer, (Int, Double, Int, ConnectionID))? in
            let performance = record[kind]
            guard !performance.isPaused(now: now), let offer = offer(kind, of: connection) else { return nil }
            let isPreferred =
                connection == preferred && performance.failures == 0 && performance.requestTime <= patience
            let tier = isTrial ? 0 : isPreferred ? -1 : performance.failures
            let rate = performance.rate(now: now) / Double(performance.pendingCount + 1)
            return (
                offer,
                (tier, isTrial ? Double(performance.askedAt.nanoseconds) : -rate, performance.pendingCount, connection)
            )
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

    /// Whether a response is arriving that another peer is asked for too. The link may be full, so nothing more is requested.
    func isCopyingTransfer(of kind: DownloadKind, now: Instant) -> Bool {
        pending.contains { request in
            request.kind == kind && request.isReleased && peers[request.peer.connection]?.isArriving(now: now) == true
                && pending.contains { !$0.isReleased && $0.overlaps(request) }
        }
    }

    /// Until when a request's work stays with its peer because the response is arriving; nil if none is.
    func transferEnd(of connection: ConnectionID, since: Instant, copies: Int, now: Instant) -> Instant? {
        guard let record = peers[connection], record.isArriving(now: now), let peer = record.eth ?? record.snap else {
            return nil
        }
        return min(record.arrivingUntil, since + peer.scaled(Self.transferAllowance(copies: copies)))
    }

    /// Until when a request's work stays with its peer because a response to it, or to a copy, is arriving; nil if none is.
    func transferEnd(of request: DownloadRequest, now: Instant) -> Instant? {
        let senders = pending.filter(request.overlaps)
            .map(\.peer.connection).filter { peers[$0]?.isArriving(now: now) == true }
        return senders.compactMap {
            transferEnd(of: $0, since: request.waitingSince, copies: senders.count - 1, now: now)
        }
        .max()
    }

    /// When a free peer may take a request over: after the patience, and once it would have responded twice itself.
    private func lateTime(of request: DownloadRequest, for offer: DownloadOffer, _ now: Instant) -> Instant? {
        guard request.kind == offer.kind, !request.isReleased, request.peer.connection != offer.peer.connection,
            let own = peers[offer.peer.connection]?[offer.kind],
            let holder = peers[request.peer.connection]?[offer.kind]
        else { return nil }
        let patience = request.peer.scaled(lanes[offer.kind.rawValue].policy.patience)
        // A peer that sends little at a time must not displace one that sends more.
        let late =
            request.waitingSince
            + max(patience, (own.requestTime < holder.requestTime ? own.latency : own.requestTime) * 2)
        // A full link would have slowed both peers.
        if holder.slowest.latency > own.slowest.latency * 2 + patience, pending.count(where: request.overlaps) == 1 {
            return late
        }
        return max(late, transferEnd(of: request, now: now) ?? late)
    }

    /// Releases and returns the oldest request that is late by the measure of a free peer.
    mutating func takeOver(by offer: DownloadOffer, now: Instant) -> DownloadRequest? {
        guard let index = pending.firstIndex(where: { lateTime(of: $0, for: offer, now) ?? .distantFuture <= now })
        else { return nil }
        let request = pending[index]
        pending[index].isReleased = true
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
