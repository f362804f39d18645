import StarlingDevP2P
import StarlingSansIO

/// Knows which data of some kinds is missing, and checks it when it arrives. The shared scheduler does the rest.
protocol Downloader {
    /// Asks a peer for the most urgent open work that it can serve, and returns whether there was any.
    mutating func request(_ offer: DownloadOffer, _ now: Instant, _ scheduler: inout DownloadScheduler) -> Bool

    /// Opens the work of a request to other peers. The response may still come.
    mutating func release(_ request: DownloadRequest, _ now: Instant, _ scheduler: inout DownloadScheduler)

    mutating func report(_ offence: Offence, by peer: Peer)
}

extension Downloader {
    /// Gives free peers the late work of others, and then new work.
    ///
    /// - Parameter preferred: a peer to ask before all others.
    mutating func assign(
        _ kind: DownloadKind, preferring preferred: ConnectionID? = nil, _ now: Instant,
        _ scheduler: inout DownloadScheduler
    ) {
        for offer in scheduler.offers(kind, preferring: preferred, isTrial: false, now: now) {
            guard let late = scheduler.takeOver(by: offer, now: now) else { continue }
            release(late, now, &scheduler)
            if let offer = scheduler.offer(kind, of: offer.peer.connection) { _ = request(offer, now, &scheduler) }
        }
        while true {
            let isTrial = scheduler.isTrialDue(kind, now: now)
            let free = scheduler.offers(kind, preferring: preferred, isTrial: isTrial, now: now)
            guard scheduler.hasRoom(for: kind), !scheduler.isCopyingTransfer(of: kind, now: now),
                free.contains(where: { request($0, now, &scheduler) })
            else {
                return scheduler.scheduleWakeUp(of: kind, free: free, now: now)
            }
        }
    }

    /// Reopens the work of requests that have timed out, or whose peers have left.
    mutating func releaseEnded(_ kind: DownloadKind, _ now: Instant, _ scheduler: inout DownloadScheduler) {
        while let ended = scheduler.nextEnded(of: kind) {
            if ended.isTimeout { report(.requestTimeout, by: ended.request.peer) }
            if !ended.request.isReleased { release(ended.request, now, &scheduler) }
        }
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
        if !request.isReleased { release(request, now, &scheduler) }
    }
}
