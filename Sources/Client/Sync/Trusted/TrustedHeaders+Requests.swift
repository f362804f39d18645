import DevP2P
import EthWire
package import Primitives
public import SansIO
import Storage

// Assigns header requests to peers.
extension TrustedHeaders {
    /// When to call `deadlineReached` next; nil for never.
    public var deadline: Instant? {
        var earliest = requests.deadline
        func note(_ deadline: Instant?) { if let deadline { earliest = min(earliest ?? deadline, deadline) } }
        if case .paused(let end) = taskState { note(end) }
        guard !peers.isEmpty else { return earliest }
        if followsPeers { note(poll.next) }
        guard goal != .idle, next != nil else { return earliest }
        note(peers.values.filter { !$0.isBusy }.map(\.pausedUntil).filter { $0 > lastUpdate }.min())
        note(window.replacementTime(patience: stallPatience).flatMap { $0 > lastUpdate ? $0 : nil })
        return earliest
    }

    /// How many of the headers between the local chain and the trusted block are stored; nil if none is missing.
    public var progress: (done: UInt64, total: UInt64)? {
        guard goal != .idle, let first = chain.unfinished, first.top.number > localHead else { return nil }
        let total = first.top.number - localHead
        let known = chain.segments.reduce(0) { $0 + UInt64($1.numbers.clamped(to: localHead + 1..<UInt64.max).count) }
        return (min(known, total), total)
    }

    /// Returns the hash of a wanted header that apparently no peer has, because none has arrived for `searchTime`. Nil if there is none, or no peer.
    package func unknownBlock(now: Instant) -> Hash32? {
        guard let next, let lastResponse, now - lastResponse >= Self.searchTime, !peers.isEmpty else { return nil }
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
    mutating func proceed(_ now: Instant) {
        lastUpdate = now
        pollIfDue(now)
        if case .paused(let end) = taskState, end <= now { taskState = .none }
        if !isWorking, let work = nextWork {
            taskState = .running
            outbox.append(.run(TrustedHeadersTask(work: work, chain: chain, target: target)))
        }
        guard next != nil else { return }
        openWindow()
        let ready = peers.values.filter { !$0.isBusy && $0.pausedUntil <= now }
        // The fastest peer gets the first part, which all other parts wait for.
        let sorted = ready.sorted { ($1.size.count, $0.peer.connection) < ($0.size.count, $1.peer.connection) }
        for entry in sorted {
            replaceLatePeer(now)
            request(from: entry, now)
        }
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

    /// If the first part is late, which blocks all others, requests it from another peer too. The slow peer isn't penalized.
    private mutating func replaceLatePeer(_ now: Instant) {
        guard let due = window.replacementTime(patience: stallPatience), due <= now, let slow = window.cancelFirst()
        else { return }
        peers[slow]?.size.timedOut()
    }

    private mutating func request(from entry: Entry, _ now: Instant) {
        let index = window.claim(
            entry.size.count, of: entry.peer, latest: entry.latest, isFirstOnly: entry.isHashOnly)
        guard let index, let next else { return }
        let part = window.parts[index]
        // While a task links the first part, the hash of the next one isn't known yet.
        let isByHash = index == 0
        let request = HeadersRequest(
            from: isByHash ? .hash(next) : .number(part.top), limit: part.count, isReverse: true)
        let pending = Request.headers(count: Int(part.count), isByHash: isByHash, at: now)
        guard let id = send(request, pending, to: entry.peer, now) else { return }
        window.setRequested(index, id: id, of: entry.peer, now: now)
        peers[entry.peer.connection]?.isBusy = true
    }

    mutating func send(_ request: HeadersRequest, _ pending: Request, to peer: Peer, _ now: Instant) -> UInt64? {
        guard let id = requests.add(pending, to: peer, timeout: peer.timeout(Self.timeout), now: now) else {
            return nil
        }
        outbox.append(.send(.getBlockHeaders(requestID: id, request), to: peer))
        return id
    }
}
