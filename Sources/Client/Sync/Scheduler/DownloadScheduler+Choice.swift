import StarlingDevP2P
import StarlingSansIO

// Chooses the peer for the next request, and the work that it takes over from other peers (docs/specs/sync.md).
extension DownloadScheduler {
    /// The least time that a peer gives another one's copy.
    private static let copyTime: Duration = .milliseconds(250)
    /// How long a request keeps its work on a contended link. Each copy that is arriving divides the link, and makes it four times as
    /// long.
    private static let transferTime: Duration = .seconds(8)
    /// How long a request without a sign of its response counts against the link's budget.
    private static let budgetTime: Duration = .seconds(1)

    /// Returns a peer's offer, even during its pause; nil if it can't take another request of this kind.
    func offer(_ kind: DownloadKind, of connection: ConnectionID) -> DownloadOffer? {
        guard let record = peers[connection], record[kind].hasRoom(lanes[kind.rawValue].policy) else { return nil }
        return record.offer(kind)
    }

    /// The peers that can take a request now: first the one that is likely to deliver it soonest.
    ///
    /// - Parameter preferred: a peer that comes before all others, unless it has failed or is slow.
    func offers(_ kind: DownloadKind, preferring preferred: ConnectionID?, now: Instant) -> [DownloadOffer] {
        let patience = lanes[kind.rawValue].policy.patience
        let ranked = peers.compactMap { connection, record -> (DownloadOffer, (Int, Double, Int, Seniority))? in
            let performance = record[kind]
            guard !performance.isPaused(now: now), let offer = offer(kind, of: connection) else { return nil }
            let isPreferred =
                connection == preferred && performance.failures == 0 && performance.requestTime <= patience
            let rate = performance.rate(now: now) / Double(performance.pendingCount + 1)
            return (offer, (isPreferred ? -1 : performance.failures, -rate, performance.pendingCount, record.seniority))
        }
        return ranked.sorted { $0.1 < $1.1 }.map(\.0)
    }

    // MARK: Room

    func pendingCount(of kind: DownloadKind) -> Int { pending.count { $0.kind == kind } }

    /// Whether a peer has delivered faster than all others.
    func isFastest(_ offer: DownloadOffer, now: Instant) -> Bool {
        let own = peers[offer.peer.connection]?[offer.kind].rate(now: now) ?? 0
        return own > 0 && peers.allSatisfy { $0 == offer.peer.connection || $1[offer.kind].rate(now: now) < own }
    }

    /// Whether the link's budget allows another request. Each kind may always have one.
    ///
    /// The size of a response is only an estimate, so the budget applies only while the link is contended. Transactions come
    /// before these downloads, and the backfill comes last.
    func hasLinkRoom(for kind: DownloadKind, now: Instant) -> Bool {
        guard link.isContended(now: now), pendingCount(of: kind) > 0 else { return true }
        let competing = pending.filter { request in
            (kind.isBackfill || !request.kind.isBackfill)
                && (now - request.sentAt < Self.budgetTime || link.isArriving(from: request.peer.connection, now: now))
        }
        return reservedBytes + link.load(of: competing.map(\.response)) < link.budget
    }

    // MARK: Taking work over

    /// Returns a peer's offer for the work of other peers; nil if it may take over none.
    ///
    /// - Parameter isIdle: whether nothing else is left for the peer to do.
    func takeover(by offer: DownloadOffer, isIdle: Bool, now: Instant) -> DownloadOffer? {
        let takes = takeoverTimes(for: offer, isIdle: isIdle, now).filter { $0.time <= now }.map(\.id)
        guard !takes.isEmpty, var offer = self.offer(offer.kind, of: offer.peer.connection),
            let own = peers[offer.peer.connection]?[offer.kind]
        else { return nil }
        offer.takes = takes
        // A copy may be wasted, so it is small until the peer has shown that it can do better.
        if !own.isProven { offer.size = own.size.least }
        return offer
    }

    /// When a peer may take over the work of each of the other peers' requests, unless it has been asked for that too.
    private func takeoverTimes(for offer: DownloadOffer, isIdle: Bool, _ now: Instant) -> [(id: UInt64, time: Instant)]
    {
        let others = pending.indices.filter { pending[$0].kind == offer.kind && pending[$0].peer != offer.peer }
        guard !others.isEmpty, let own = peers[offer.peer.connection]?[offer.kind] else { return [] }
        let owed = own.pendingCount == 0 ? [] : pending.filter { $0.peer == offer.peer }
        let impatient = isIdle ? own.patienceEnd(now: now) : .distantFuture
        return others.compactMap { index in
            let due = min(pending[index].waitingSince + own.patience, impatient)
            guard due <= now else { return (pending[index].id, due) }
            let request = pending[index]
            guard !owed.contains(where: request.overlaps) else { return nil }
            return (request.id, protection(of: request, against: offer, own, impatient: impatient, now))
        }
    }

    /// Until when a request keeps its work although it is due for another peer.
    private func protection(
        of request: DownloadRequest, against offer: DownloadOffer, _ own: PeerPerformance, impatient: Instant,
        _ now: Instant
    ) -> Instant {
        guard let holder = peers[request.peer.connection] else { return now }
        guard !holder[offer.kind].isWorse(than: own, slack: Self.copyTime) else { return now }
        if link.isContended(now: now) {
            let arriving = pending.count { request.overlaps($0) && link.isArriving(from: $0.peer.connection, now: now) }
            let end = request.sentAt + offer.peer.scaled(Self.transferTime) * (1 << (2 * min(max(0, arriving - 1), 4)))
            if end > now { return min(end, now + Downlink.period) }
        }
        guard request.isCopy else { return now }
        // One copy is enough, for a while. New connections can't hold back an older one whose patience has ended.
        let end = request.sentAt + max(offer.peer.scaled(Self.copyTime), own.expectedTime * 2)
        return holder.seniority < offer.seniority ? end : min(end, impatient)
    }

    /// The pending requests for the same work as an answered one that will probably be answered too.
    func dependableCopies(of request: DownloadRequest, now: Instant) -> [DownloadRequest] {
        guard let own = peers[request.peer.connection] else { return [] }
        return pending.filter {
            $0.overlaps(request) && peers[$0.peer.connection]?.willAnswer($0, after: request, of: own, now: now) == true
        }
    }

    /// Charges the peers that were idle for the time since `wait`.
    mutating func endWait(for kind: DownloadKind, now: Instant) {
        for connection in exchange(&lanes[kind.rawValue].idle, with: []) { peers[connection]?[kind].endWait(now: now) }
    }

    /// Records which peers have nothing to do, and sets the time at which one may take work over, or a pause ends.
    mutating func wait(for kind: DownloadKind, idle: [DownloadOffer], now: Instant) {
        var earliest: Instant?
        func note(_ moment: Instant?) { if let moment, moment > now { earliest = .earliest(earliest, moment) } }
        for record in peers.values { note(record[kind].pause?.until) }
        if !hasLinkRoom(for: kind, now: now) { note(now + Downlink.period / 2) }
        for offer in idle where pending.contains(where: { $0.kind == kind && $0.peer != offer.peer }) {
            peers[offer.peer.connection]?[kind].beginWait(now: now)
            lanes[kind.rawValue].idle.append(offer.peer.connection)
            for (_, time) in takeoverTimes(for: offer, isIdle: true, now) { note(time) }
        }
        lanes[kind.rawValue].wakeUp = earliest
    }

    /// Records that nothing of a kind is missing.
    mutating func setIdle(_ kind: DownloadKind, now: Instant) {
        if !lanes[kind.rawValue].idle.isEmpty { endWait(for: kind, now: now) }
        if lanes[kind.rawValue].wakeUp != nil { lanes[kind.rawValue].wakeUp = nil }
    }
}
