import StarlingDevP2P
import StarlingSansIO

/// Knows which data of some kinds is missing, and checks it when it arrives. The shared scheduler does the rest.
protocol Downloader {
    /// Asks a peer for the most urgent work that it can serve and may take, and returns whether there was any.
    mutating func request(_ offer: DownloadOffer, _ now: Instant, _ scheduler: inout DownloadScheduler) -> Bool

    /// Opens the work of a request to other peers. The response may still come.
    mutating func release(_ request: DownloadRequest, _ now: Instant, _ scheduler: inout DownloadScheduler)

    /// Gives a pending request those parts of its work that are open.
    mutating func claim(_ request: DownloadRequest)

    mutating func report(_ offence: Offence, by peer: Peer)
}

extension Downloader {
    /// Gives free peers the late work of others, and then new work. Peers that are still idle take over any work once their
    /// patience has run out.
    ///
    /// - Parameter preferred: a peer to ask before all others.
    mutating func assign(
        _ kind: DownloadKind, preferring preferred: ConnectionID? = nil, _ now: Instant,
        _ scheduler: inout DownloadScheduler
    ) {
        scheduler.endWait(for: kind, now: now)
        var free = scheduler.offers(kind, preferring: preferred, now: now)
        takeOver(by: free, isIdle: false, now, &scheduler)
        var isAssigning = true
        while isAssigning {
            free = scheduler.offers(kind, preferring: preferred, now: now)
            // The limit of requests doesn't apply to the best peer, or others could keep it from working.
            let isFull = scheduler.pendingCount(of: kind) >= scheduler.lanes[kind.rawValue].policy.maxCount
            isAssigning =
                scheduler.hasLinkRoom(for: kind, now: now)
                && free.contains { offer in
                    (!isFull || offer.peer.connection == preferred || scheduler.isFastest(offer, now: now))
                        && request(offer, now, &scheduler)
                }
        }
        // A peer that only the link keeps from working isn't idle.
        if !scheduler.hasLinkRoom(for: kind, now: now) { free = [] }
        takeOver(by: free.sorted { $0.seniority < $1.seniority }, isIdle: true, now, &scheduler)
        scheduler.wait(for: kind, idle: free.compactMap { scheduler.offer(kind, of: $0.peer.connection) }, now: now)
    }

    private mutating func takeOver(
        by offers: [DownloadOffer], isIdle: Bool, _ now: Instant, _ scheduler: inout DownloadScheduler
    ) {
        for offer in offers {
            while let taking = scheduler.takeover(by: offer, isIdle: isIdle, now: now), request(taking, now, &scheduler)
            {}
        }
    }

    /// Reopens the work of requests that have timed out, or whose peers have left.
    mutating func releaseEnded(_ kind: DownloadKind, _ now: Instant, _ scheduler: inout DownloadScheduler) {
        while let ended = scheduler.nextEnded(of: kind, now: now) {
            if ended.isOffence { report(.requestTimeout, by: ended.request.peer) }
            reopen(ended.request, now, &scheduler)
        }
    }

    /// Opens the work of a request that has ended, except for what other peers have been asked for too.
    mutating func reopen(_ request: DownloadRequest, _ now: Instant, _ scheduler: inout DownloadScheduler) {
        release(request, now, &scheduler)
        for other in scheduler.pending.reversed() where other.overlaps(request) { claim(other) }
    }

    /// Returns the request that a response answers; nil if there is none, which may be an offence.
    mutating func accept(
        _ id: UInt64, from peer: Peer, bytes: Int, _ now: Instant, _ scheduler: inout DownloadScheduler
    ) -> DownloadRequest? {
        if let request = scheduler.receive(id, from: peer, bytes: bytes, now: now) { return request }
        if scheduler.isUnsolicited(id, from: peer) { report(.unsolicitedResponse, by: peer) }
        return nil
    }

    /// Ends a request whose response has nothing to use.
    ///
    /// - Parameter offence: nil if the peer only lacks the data.
    mutating func reject(
        _ request: DownloadRequest, as offence: Offence?, _ now: Instant, _ scheduler: inout DownloadScheduler
    ) {
        if let offence { report(offence, by: request.peer) }
        scheduler.finish(request, .failed(offence == nil ? .empty : .invalid))
        reopen(request, now, &scheduler)
    }
}
