package import StarlingDevP2P
import StarlingEthWire
import StarlingSansIO

/// The peers and the pending requests of all downloads. It decides whom to ask and when to ask another
/// (`DownloadScheduler+Choice.swift`); downloaders only say what is missing, and check what arrives.
///
///     ask --> pending -- receive --> the downloader checks the response -- finish
///     pending -- late --> released: its work is open to other peers, and its response still counts
///     pending -- timeout --> released, and remembered for a late response
package struct DownloadScheduler: Sendable {
    struct PeerRecord: Sendable {
        /// The peer with its version of each protocol; nil if it doesn't share that one.
        var eth: Peer?
        var snap: Peer?
        /// The blocks that it claims to have.
        var earliest: UInt64 = 0
        var latest: UInt64?
        /// Until when a large message from it counts as arriving.
        var arrivingUntil: Instant = .init(nanoseconds: .min)
        /// By `DownloadKind`.
        var performance: [PeerPerformance]
        /// The statistics for operators; nil before the first request.
        var responses: ResponseRecord?
        /// The latest requests that have timed out, oldest first.
        var expired: [DownloadRequest] = []
        /// The ID of the last request that was dropped from `expired`.
        var lastForgotten: UInt64 = 0

        subscript(kind: DownloadKind) -> PeerPerformance {
            get { performance[kind.rawValue] }
            set { performance[kind.rawValue] = newValue }
        }

        func isArriving(now: Instant) -> Bool { arrivingUntil > now }

        /// The session that can serve a kind of request; nil if there is none.
        func session(for kind: DownloadKind) -> (peer: Peer, usesSnap: Bool)? {
            switch kind {
            case .state, .stateProof: return snap.map { ($0, true) }
            default:
                guard let eth else { return nil }
                guard let records = kind.records, !records.isSupported(by: EthVersion(of: eth)) else {
                    return (eth, false)
                }
                return snap.flatMap { records.isSupported(bySnap: $0.version) ? ($0, true) : nil }
            }
        }
    }

    /// The state of one kind of request.
    struct Lane: Sendable {
        let policy: DownloadPolicy
        /// When a pause ends or a request becomes late; nil while nothing is missing.
        var wakeUp: Instant?
        /// When the last response came.
        var answeredAt: Instant = .init(nanoseconds: .min)
        var nextTrial: Instant = .init(nanoseconds: .min)
    }

    /// A request that has ended without a response. Its downloader has yet to reopen its work.
    struct Ended: Sendable {
        let request: DownloadRequest
        let isTimeout: Bool
    }

    private static let maxExpiredPerPeer: Int = 8

    private(set) var peers: [ConnectionID: PeerRecord] = [:]
    /// Oldest first.
    var pending: [DownloadRequest] = []
    /// By `DownloadKind`.
    var lanes: [Lane]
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
        guard let connection = (eth ?? snap)?.connection else { return }
        var record = peers[connection] ?? PeerRecord(performance: lanes.map { PeerPerformance(size: $0.policy.size) })
        record.eth = eth ?? record.eth
        record.snap = snap ?? record.snap
        peers[connection] = record
    }

    mutating func setRange(_ range: BlockRange, of peer: Peer) {
        setEarliest(range.isValid ? range.earliest : 0, of: peer)
        setLatest(range.isValid ? range.latest : nil, of: peer)
    }

    mutating func setEarliest(_ number: UInt64, of peer: Peer) { peers[peer.connection]?.earliest = number }

    mutating func setLatest(_ number: UInt64?, of peer: Peer) { peers[peer.connection]?.latest = number }

    /// Removes a peer that has disconnected, and ends its requests.
    mutating func remove(_ peer: Peer) {
        guard peers.removeValue(forKey: peer.connection) != nil else { return }
        ended += pending.filter { $0.peer.connection == peer.connection }.map { Ended(request: $0, isTimeout: false) }
        pending.removeAll { $0.peer.connection == peer.connection }
    }

    /// Forgets all peers' failures with a kind of request, because other data is wanted now.
    ///
    /// - Parameter reason: the only kind of failure to forget; nil for all.
    mutating func resume(_ kind: DownloadKind, after reason: DownloadFailure? = nil) {
        for index in peers.values.indices {
            guard let pause = peers.values[index][kind].pause, reason ?? pause.reason == pause.reason else { continue }
            peers.values[index][kind].resume()
        }
    }

    /// Records which peers are sending a large message (`HostContext.transfers`), and postpones timeouts.
    ///
    /// A request times out late while its peer is sending; other peers take it over sooner. A silent peer is excused for a
    /// while, because the other transfers may saturate this node's link.
    mutating func transfersProgressed(_ transfers: [ConnectionID: Instant]) {
        guard let latest = transfers.values.max() else { return }
        for (connection, moment) in transfers { peers[connection]?.arrivingUntil = moment + TransferProgress.grace }
        // A poll waits for all of its peers, so one must not prolong it.
        for index in pending.indices where pending[index].kind != .headPoll {
            let request = pending[index]
            let silentSince = max(request.sentAt, peers[request.peer.connection]?.arrivingUntil ?? request.sentAt)
            let limit = min(
                silentSince + request.timeout * TransferProgress.maxSilenceFactor,
                request.sentAt + request.peer.scaled(Self.transferAllowance(copies: 1)))
            pending[index].timeoutAt = max(request.timeoutAt, min(latest + TransferProgress.grace, limit))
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
        pending.append(
            DownloadRequest(
                id: lastID, kind: kind, peer: offer.peer, content: content, size: size, sentAt: now,
                waitingSince: since ?? now, timeout: timeout,
                timeoutAt: now + timeout))
        peers[connection]?[kind].asked(now: now)
        if peers[connection]?.responses == nil { peers[connection]?.responses = ResponseRecord() }
        peers[connection]?.responses?.asked(now)
        if lanes[kind.rawValue].nextTrial <= now {
            lanes[kind.rawValue].nextTrial = now + offer.peer.scaled(policy.patience * 2)
        }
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
        lanes[request.kind.rawValue].answeredAt = now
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
    }

    /// Pauses a peer whose earlier response has turned out to be invalid.
    mutating func pause(_ peer: Peer, for kind: DownloadKind, now: Instant) {
        peers[peer.connection]?[kind].fail(.invalid, askedAt: now, lanes[kind.rawValue].policy)
    }

    /// Ends the requests that have timed out.
    mutating func expire(now: Instant) {
        for index in lanes.indices where lanes[index].wakeUp ?? .distantFuture <= now { lanes[index].wakeUp = nil }
        while let index = pending.firstIndex(where: { $0.timeoutAt <= now }) {
            var request = end(at: index, now)
            let connection = request.peer.connection
            let owesMore = owesResponse(connection)
            finish(request, .failed(.timeout))
            ended.append(Ended(request: request, isTimeout: true))
            request.isReleased = true
            peers[connection]?.responses?.timedOut(owesMore: owesMore, now)
            peers[connection]?.remember(request, limit: Self.maxExpiredPerPeer)
        }
    }

    /// Removes and returns the next request of a kind that has ended without a response.
    mutating func nextEnded(of kind: DownloadKind) -> Ended? {
        ended.firstIndex { $0.request.kind == kind }.map { ended.remove(at: $0) }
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

extension DownloadScheduler.PeerRecord {
    fileprivate mutating func remember(_ request: DownloadRequest, limit: Int) {
        expired.append(request)
        if expired.count > limit { lastForgotten = max(lastForgotten, expired.removeFirst().id) }
    }
}
