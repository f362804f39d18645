import StarlingDevP2P
import StarlingEthWire
import StarlingSansIO

// Turns missing parts into requests, and responses into checks.
extension StateDownloader: Downloader {
    /// Requests pause while this many responses are being checked, because peers may be faster than this node.
    private static let maxChecking: Int = 2

    mutating func request(_ offer: DownloadOffer, _ now: Instant, _ scheduler: inout DownloadScheduler) -> Bool {
        guard let pivot, checking < Self.maxChecking else { return false }
        let isHealing = if case .comparing = phase { true } else { false }
        let bytes = offer.size << 10
        var job = jobs.open(for: offer, pending: scheduler.pending)
        if job == nil, offer.isFor(nil) {
            if !isHealing { parts.refreshLargeStorage(to: pivot.root) }
            let content = parts.take(bytes: bytes, withNodes: offer.peer.hasTrieNodes && !hasTooManyChanges)
            job = content.map { jobs.add($0, at: pivot) }
        }
        guard let job else { return false }
        var request = StateRequest(content: job.content, pivot: pivot, isHealing: isHealing, bytes: bytes)
        // The next free peer would find no accounts to request.
        request.splitsRest = parts.accounts.isEmpty && scheduler.peers.count > 1
        guard let message = request.message else { return false }
        let id = scheduler.ask(offer, for: .state(request, job: job.id), size: offer.size, now: now)
        jobs.assign(job, to: id)
        outbox.append(.send(.request(id: id, message), to: offer.peer))
        return true
    }

    mutating func release(_ request: DownloadRequest, _ now: Instant, _ scheduler: inout DownloadScheduler) {
        jobs.release(request)
        jobs.dropObsolete(parts)
    }

    mutating func claim(_ request: DownloadRequest) { jobs.claim(request) }

    mutating func report(_ offence: Offence, by peer: Peer) { outbox.append(.report(offence, by: peer)) }

    mutating func handle(
        _ id: SnapMessageID, _ items: [UInt8], _ request: DownloadRequest, _ now: Instant,
        _ scheduler: inout DownloadScheduler
    ) {
        guard case .state(let content, _) = request.content else { return }
        if let offence = content.offence(in: id, bytes: items.count) {
            return reject(request, as: offence, now, &scheduler)
        }
        // A short response says nothing about a longer one.
        if items.count >= content.bytes / 2 { scheduler.resize(after: request, count: request.size) }
        let count = jobs.add((items, request))
        if count == 0 {
            scheduler.finish(request, .surplus)
        } else if count == 1 {
            check((items, request), now, scheduler)
        }
    }

    private mutating func check(_ response: StateJobs.Response, _ now: Instant, _ scheduler: DownloadScheduler) {
        guard case .state(var content, _) = response.request.content else { return }
        // The first valid response ends the job, so a short one must not void a long one that is on its way.
        let expected = scheduler.dependableCopies(of: response.request, now: now).map(\.size).max() ?? 0
        content.leastBytes = (expected << 10) / 4
        checking += 1
        let since = self.since ?? content.pivot.block
        self.since = since
        let work = StateTask.Work.check(items: response.items, content, response.request, since: since)
        outbox.append(.run(StateTask(work: work, progress: progress)))
    }

    /// Records the result of a check, and returns whether it has ended its job. Otherwise the job stays open.
    mutating func endJob(
        with result: StateCheck, _ request: DownloadRequest, _ now: Instant, _ scheduler: inout DownloadScheduler
    )
        -> Bool
    {
        switch result.verdict {
        case .valid:
            scheduler.finish(request, .delivered(bytes: result.payloadBytes, share: result.share))
            if !result.isUndersized {
                outbox.append(
                    .credit(.usefulResponse, to: request.peer, bytes: result.items.count, latency: request.latency))
            }
            for other in jobs.end(with: request) { scheduler.finish(other, .surplus) }
            return true
        case .short: scheduler.finish(request, .delivered(bytes: result.payloadBytes, share: result.share))
        // The peer doesn't have this state yet, or has pruned it. That says nothing about a newer pivot.
        case .absent: if result.request.pivot == pivot { scheduler.finish(request, .failed(.empty)) }
        case .invalid:
            let message = result.request.message.map { "response to \($0.id)" }
            let rule = "the data doesn't match the state root"
            report(.invalidResponse.detailed(rule, in: message, of: "snap"), by: request.peer)
            scheduler.finish(request, .failed(.invalid))
        }
        if let next = jobs.dropResponse(to: request) { check(next, now, scheduler) }
        for other in scheduler.pending.reversed() where other.overlaps(request) { claim(other) }
        jobs.dropObsolete(parts)
        return false
    }
}
