import StarlingBlocks
import StarlingDevP2P
import StarlingEthWire
import StarlingPrimitives
package import StarlingSansIO
import StarlingStorage

// Assigns header requests to peers.
extension TrustedHeaders {
    /// When to call `deadlineReached` next, besides the scheduler's deadline; nil for never.
    package var deadline: Instant? {
        var earliest: Instant?
        if case .paused(let end) = taskState { earliest = end }
        return followsPeers && hasPeers ? .earliest(earliest, poll.next) : earliest
    }

    /// How many of the headers between the local chain and the trusted block are stored; nil if none is missing.
    package var progress: (done: UInt64, total: UInt64)? {
        guard goal != .idle, let first = chain.unfinished, first.top.number > localHead else { return nil }
        let total = first.top.number - localHead
        let known = chain.segments.reduce(0) { $0 + UInt64($1.numbers.clamped(to: localHead + 1..<UInt64.max).count) }
        return (min(known, total), total)
    }

    /// Returns the hash of a wanted header that apparently no peer has, because none has arrived for `searchTime`. Nil if there is none, or no peer.
    func unknownBlock(now: Instant) -> Hash32? {
        guard let next, let lastResponse, now - lastResponse >= Self.searchTime, hasPeers else { return nil }
        return next
    }

    /// The hash of the next header; nil if none is missing.
    private var next: Hash32? {
        switch goal {
        case .idle, .locating: nil
        case .wanted(let hash): hash
        case .linking: chain.unfinished?.next
        }
    }

    /// Starts everything that can be done now.
    mutating func proceed(_ now: Instant, _ scheduler: inout DownloadScheduler) {
        hasPeers = scheduler.peers.values.contains { $0.eth != nil }
        releaseEnded(.trustedHeaders, now, &scheduler)
        releaseEnded(.headPoll, now, &scheduler)
        pollIfDue(now, &scheduler)
        if case .paused(let end) = taskState, end <= now { taskState = .none }
        if !isWorking, let work = nextWork {
            taskState = .running
            outbox.append(.run(TrustedHeadersTask(work: work, chain: chain, target: target)))
        }
        guard next != nil else { return scheduler.setIdle(.trustedHeaders, now: now) }
        openWindow()
        assign(.trustedHeaders, now, &scheduler)
    }

    var target: Hash32? {
        switch goal {
        case .idle, .linking: nil
        case .locating(let hash, _), .wanted(let hash): hash
        }
    }

    private var nextWork: TrustedHeadersTask.Work? {
        if case .locating(_, let given) = goal { return .locate(given) }
        guard next != nil, let (headers, peer, isByHash) = window.ready else { return nil }
        return .link(headers, from: peer, isByHash: isByHash)
    }

    /// Opens a window below the headers that are stored.
    private mutating func openWindow() {
        guard goal == .linking, window.isEmpty, !isWorking, let segment = chain.unfinished else { return }
        let top = segment.low - 1
        // The highest known block below: the top of the next segment, or the local head.
        let known = chain.segments.dropFirst().first.map { max($0.top.number, localHead) } ?? localHead
        if known < top {
            window = HeaderWindow(from: top, downTo: known + 1)
        } else {
            // These headers are on a different branch than the known ones, and the fork point may be near: double the segment.
            let count = min(segment.top.number - top, top, Self.maxSpeculativeHeaders)
            window = HeaderWindow(from: top, downTo: top - count + 1)
        }
    }
}

extension TrustedHeaders: Downloader {
    mutating func request(_ offer: DownloadOffer, _ now: Instant, _ scheduler: inout DownloadScheduler) -> Bool {
        let isFirstOnly = hashOnly.contains(offer.peer.connection)
        guard let next,
            let index = window.choose(for: offer, isFirstOnly: isFirstOnly)
        else { return false }
        if window.id == 0 {
            lastWindowID += 1
            window.id = lastWindowID
        }
        let part = window.parts[index]
        // While a task links the first part, the hash of the next one isn't known yet.
        let content = HeaderWindow.Request(window: window.id, top: part.top, isByHash: index == 0)
        let id = scheduler.ask(offer, for: .trustedHeaders(content), size: Int(part.count), now: now)
        window.setRequested(index, id: id)
        let request = HeadersRequest(
            from: content.isByHash ? .hash(next) : .number(part.top), limit: part.count, isReverse: true)
        outbox.append(.send(.getBlockHeaders(requestID: id, request), to: offer.peer))
        return true
    }

    mutating func release(_ request: DownloadRequest, _ now: Instant, _ scheduler: inout DownloadScheduler) {
        if case .poll(let round) = request.content {
            if !request.hasTimedOut { pollFailed(round: round, now, &scheduler) }
            return
        }
        window.release(request.id)
        for index in parked.indices { parked[index].release(request.id) }
    }

    mutating func claim(_ request: DownloadRequest) {
        if case .trustedHeaders(let content) = request.content {
            window.claim(content, count: request.size, by: request.id)
        }
    }

    mutating func report(_ offence: Offence, by peer: Peer) { outbox.append(.report(offence, by: peer)) }
}
