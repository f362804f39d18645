package import StarlingDevP2P
import StarlingEthWire
import StarlingPrimitives
import StarlingSansIO

/// The peers and the pending requests of all downloads. It decides whom to ask and when to ask another
/// (`DownloadScheduler+Choice.swift`); downloaders only say what is missing, and check what arrives.
///
///     ask --> pending -- receive --> the downloader checks the response -- finish
///     pending -- another peer takes its work over --> still pending, and its response still counts
///     pending -- timeout --> its work is open again, and it is remembered for a late response
package struct DownloadScheduler: Sendable {
    /// The state of one kind of request.
    struct Lane: Sendable {
        let policy: DownloadPolicy
        /// When a pause ends or a request becomes late; nil while nothing is missing.
        var wakeUp: Instant?
        /// The peers whose patience is running out.
        var idle: [ConnectionID] = []
    }

    /// A request that has ended without a response. Its downloader has yet to reopen its work.
    struct Ended: Sendable {
        let request: DownloadRequest
        /// Whether it has timed out. Of the requests that were pending together, only the first one counts.
        let isOffence: Bool
    }

    var peers: [ConnectionID: DownloadPeer] = [:]
    /// Oldest first.
    var pending: [DownloadRequest] = []
    /// By `DownloadKind`.
    var lanes: [Lane]
    var link: Downlink = .init()
    /// The part of the link's budget that transactions take.
    var reservedBytes: Int = 0
    private var seniorities: SeniorityList = .init()
    private var ended: [Ended] = []
    private var lastID: UInt64 = 0

    /// Creates a scheduler without peers.
    package init(_ limits: DownloadLimits = .standard) {
        lanes = DownloadKind.allCases.map { Lane(policy: DownloadPolicy($0, limits)) }
    }

    /// When to call `expire`, and to let the downloaders proceed; nil for never.
    var deadline: Instant? {
        var earliest: Instant?
        for index in pending.indices { earliest = .earliest(earliest, pending[index].timeoutAt) }
        for index in lanes.indices { earliest = .earliest(earliest, lanes[index].wakeUp) }
        return earliest
    }

    // MARK: Peers

    /// Adds a peer's sessions. Those that it has already are kept.
    package mutating func add(eth: Peer? = nil, snap: Peer? = nil) {
        guard let peer = eth ?? snap else { return }
        let connection = peer.connection
        var record =
            peers[connection]
            ?? DownloadPeer(
                seniority: seniorities.next(for: peer.endpoint.ip),
                performance: lanes.map { PeerPerformance($0.policy, of: peer) })
        record.eth = eth ?? record.eth
        record.snap = snap ?? record.snap
        peers[connection] = record
    }

    mutating func setRange(_ range: BlockRange, of peer: Peer) {
        peers[peer.connection]?.earliest = range.isValid ? range.earliest : 0
        peers[peer.connection]?.latest = range.isValid ? range.latest : nil
    }

    /// Removes a peer that has disconnected, and ends its requests.
    mutating func remove(_ peer: Peer) {
        guard peers.removeValue(forKey: peer.connection) != nil else { return }
        ended += pending.filter { $0.peer.connection == peer.connection }.map { Ended(request: $0, isOffence: false) }
        pending.removeAll { $0.peer.connection == peer.connection }
    }

    /// Forgets all peers' failures with a kind of request, because other data is wanted now.
    ///
    /// - Parameter reason: the only kind of failure to forget; nil for all.
    /// - Parameter connection: the only peer; nil for all.
    mutating func resume(_ kind: DownloadKind, after reason: DownloadFailure? = nil, of connection: ConnectionID? = nil)
    {
        for index in peers.values.indices where connection ?? peers.keys[index] == peers.keys[index] {
            guard let pause = peers.values[index][kind].pause, reason ?? pause.reason == pause.reason else { continue }
            peers.values[index][kind].resume()
        }
    }

    // MARK: Requests

    /// Records a request, and returns the ID to send with it.
    ///
    /// - Parameter since: when the peer was first asked for this work, if the request continues a response.
    mutating func ask(
        _ offer: DownloadOffer, for content: DownloadRequest.Content, size: Int = 1, since: Instant? = nil,
        now: Instant
    ) -> UInt64 {
        let kind = offer.kind
        let connection = offer.peer.connection
        let policy = lanes[kind.rawValue].policy
        let timeout = offer.peer.timeout(policy.timeout * (peers[connection]?[kind].timeoutFactor ?? 1))
        lastID += 1
        let response = link.expect(
            bytes: peers[connection]?[kind].responseBytes ?? 0, from: connection,
            ahead: pending.reduce(reservedBytes) { $0 + $1.response.bytes }, now: now)
        var request = DownloadRequest(
            id: lastID, kind: kind, peer: offer.peer, content: content, blocks: content.blocks,
            span: content.span(size: size), size: size, isFull: size >= offer.size,
            response: response, waitingSince: since ?? now, timeout: timeout, timeoutAt: now + timeout)
        for taken in pending where offer.takes.contains(taken.id) && taken.overlaps(request) {
            request.isCopy = true
            request.waitingSince = min(request.waitingSince, taken.waitingSince)
        }
        pending.append(request)
        peers[connection]?[kind].asked(now: now)
        if peers[connection]?.responses == nil { peers[connection]?.responses = ResponseRecord() }
        peers[connection]?.responses?.asked(now)
        return lastID
    }

    /// The kind of the request that a response would answer; nil if there is none.
    func kind(of id: UInt64, from peer: Peer) -> DownloadKind? {
        pending.first { $0.id == id && $0.peer.connection == peer.connection }?.kind
            ?? peers[peer.connection]?.expired.first { $0.id == id }?.kind
    }

    /// Whether a response that answers no known request can't be a very late one.
    func isUnsolicited(_ id: UInt64, from peer: Peer) -> Bool {
        peers[peer.connection].map { id == 0 || id > $0.lastForgotten } ?? false
    }

    /// Removes and returns the request that a response answers, however late; nil if there is none. Call `finish` after the check.
    mutating func receive(_ id: UInt64, from peer: Peer, bytes: Int, now: Instant) -> DownloadRequest? {
        let connection = peer.connection
        var request: DownloadRequest
        if let index = pending.firstIndex(where: { $0.id == id && $0.peer.connection == connection }) {
            request = end(at: index, now)
            let owesMore = owesResponse(connection)
            peers[connection]?.responses?.answered(after: now - request.sentAt, bytes: bytes, owesMore: owesMore, now)
        } else if let index = peers[connection]?.expired.firstIndex(where: { $0.id == id }),
            let expired = peers[connection]?.expired.remove(at: index)
        {
            request = expired
            peers[connection]?[request.kind].answeredAfterTimeout()
        } else {
            return nil
        }
        request.latency = now - request.sentAt
        return request
    }

    /// Sizes the peer's next request after a response with `count` items.
    mutating func resize(after request: DownloadRequest, count: Int) {
        let latency = request.latency - request.peer.latencyAllowance
        peers[request.peer.connection]?[request.kind].size.responded(count, of: request.size, after: latency)
    }

    /// Records the result of checking a response.
    mutating func finish(_ request: DownloadRequest, _ outcome: DownloadOutcome) {
        let policy = lanes[request.kind.rawValue].policy
        peers[request.peer.connection]?[request.kind].record(outcome, of: request, policy)
        guard case .delivered(_, let share) = outcome else { return }
        seniorities.delivered(by: request.peer.endpoint.ip)
        let concurrent = pendingCount(of: request.kind) + 1
        for index in peers.values.indices where peers.keys[index] != request.peer.connection {
            peers.values[index][request.kind].othersDelivered(share, of: request, concurrent: concurrent, policy)
        }
    }

    /// Pauses a peer whose earlier response has turned out to be invalid.
    mutating func pause(_ peer: Peer, for kind: DownloadKind, now: Instant) {
        peers[peer.connection]?[kind].fail(.invalid, askedAt: now, lanes[kind.rawValue].policy)
    }

    /// Ends the requests that have timed out. The time in which the link was full doesn't count, nor does a response time out
    /// while it is arriving.
    mutating func expire(now: Instant) {
        for index in lanes.indices where lanes[index].wakeUp ?? .distantFuture <= now { lanes[index].wakeUp = nil }
        // A poll waits for all of its peers, so one must not prolong it.
        for index in pending.indices where pending[index].timeoutAt <= now && pending[index].kind != .headPoll {
            let request = pending[index]
            let isArriving = link.isArriving(from: request.peer.connection, now: now)
            let late = link.lateTime(of: request.response, patience: request.timeout, now: now)
            pending[index].timeoutAt = min(
                isArriving ? max(late, now + Downlink.period) : late,
                request.sentAt + request.peer.scaled(Downlink.maxTransferTime))
        }
        while let index = pending.firstIndex(where: { $0.timeoutAt <= now }) {
            var request = end(at: index, now)
            let connection = request.peer.connection
            let owesMore = owesResponse(connection)
            ended.append(
                Ended(
                    request: request,
                    isOffence: peers[connection]?[request.kind].hasFailed(.timeout, during: request) == false)
            )
            request.latency = now - request.sentAt
            finish(request, .failed(.timeout))
            request.hasTimedOut = true
            peers[connection]?.responses?.timedOut(owesMore: owesMore, now)
            peers[connection]?.remember(request)
        }
    }

    /// Removes and returns the next request of a kind that has ended without a response.
    mutating func nextEnded(of kind: DownloadKind, now: Instant) -> Ended? {
        guard let index = ended.firstIndex(where: { $0.request.kind == kind }) else { return nil }
        seniorities.wasted(now - ended[index].request.sentAt, by: ended[index].request.peer.endpoint.ip)
        return ended.remove(at: index)
    }

    private mutating func end(at index: Int, _ now: Instant) -> DownloadRequest {
        let request = pending.remove(at: index)
        peers[request.peer.connection]?[request.kind].ended(now: now)
        return request
    }

    private func owesResponse(_ connection: ConnectionID) -> Bool {
        pending.contains { $0.peer.connection == connection }
    }
}
