package import StarlingDevP2P
package import StarlingEthWire
package import StarlingSansIO

/// All of a node's downloaders, for the chain and the state, and the one scheduler that they share.
///
///     peer events, responses, job results -> Downloads -> the responsible downloader -> DownloadsAction
package struct Downloads: Sendable {
    /// The kinds of the `RecordDownloader`s. Receipts and access lists are idle on a chain that the node executes.
    static let recordKinds: [DownloadKind] = DownloadKind.allCases.filter { $0.records != nil }

    let timeoutScale: Int
    var scheduler = DownloadScheduler()
    var pivots = PivotChoice()
    /// When the next peer may be disconnected for the sake of snap/1.
    var nextDowngradeAt: Instant = .init(nanoseconds: .min)
    var outbox = Outbox<DownloadsAction>()
    /// Whole blocks of the best chain that peers have, and the heads that they claim.
    package var blocks: BlockDownloader
    /// The headers that lead to a trusted block. Idle on a chain whose seals the node can check.
    var headers: TrustedHeaders
    /// One for each of `recordKinds`.
    var records: [RecordDownloader]
    /// The state of a recent block, where the node doesn't execute all blocks.
    var state: StateDownloader = .init()
    var inquiry: StateInquiry = .init()

    /// - Parameter blocks: its limits for requests have no effect. The scheduler has the standard ones.
    package init(blocks: BlockDownloader, headers: TrustedHeaders, timeoutScale: Int = 1) {
        self.timeoutScale = timeoutScale
        self.blocks = blocks
        self.headers = headers
        records = Self.recordKinds.compactMap { kind in
            kind.records.map { RecordDownloader($0, order: kind.isBackfill ? .newestFirst : .oldestFirst) }
        }
    }

    /// Lets all downloaders but `blocks` act on a change of the peers or the time.
    private mutating func proceed(_ now: Instant) {
        headers.proceed(now, &scheduler)
        for kind in Self.recordKinds { records[kind].proceed(now, &scheduler) }
        state.proceed(now, &scheduler)
        inquiry.proceed(now, &scheduler)
    }

    // MARK: Time

    /// When to call `deadlineReached` next; nil for never.
    package var deadline: Instant? {
        var earliest = Instant?.earliest(scheduler.deadline, blocks.deadline, headers.deadline)
        earliest = .earliest(earliest, state.deadline, downgradeDeadline)
        earliest = .earliest(earliest, inquiry.resumesAt)
        for index in records.indices { earliest = .earliest(earliest, records[index].resumesAt) }
        return earliest
    }

    /// Takes over the node's measurements of its link.
    ///
    /// - Parameter reserved: the part of the link's budget that transactions take.
    package mutating func update(_ link: Downlink, reserved: Int) {
        scheduler.link = link
        scheduler.reservedBytes = reserved
    }

    /// Handles timeouts. Call it when `deadline` is reached.
    package mutating func deadlineReached(now: Instant) {
        blocks.deadlineReached(now: now, &scheduler)
        headers.deadlineReached(now: now, &scheduler)
        proceed(now)
    }

    // MARK: Peers

    /// Adds a peer that has sent its Status.
    package mutating func peerJoined(_ peer: Peer, _ status: EthStatus, now: Instant) {
        blocks.peerJoined(peer, head: PeerHead(status.head), now: now, &scheduler)
        if case .range(let range) = status.head { setRange(range, of: peer) }
        proceed(now)
    }

    /// Records a peer's new block range.
    package mutating func rangeChanged(of peer: Peer, to range: BlockRange, now: Instant) {
        setRange(range, of: peer)
        blocks.headChanged(of: peer, to: PeerHead(hash: range.latestHash, number: range.latest), now: now, &scheduler)
        proceed(now)
    }

    private mutating func setRange(_ range: BlockRange, of peer: Peer) {
        scheduler.setRange(range, of: peer)
        blocks.earliestChanged(of: peer, to: range.earliest)
    }

    /// Removes a peer that has disconnected.
    package mutating func peerLeft(_ peer: Peer, now: Instant) {
        blocks.peerLeft(peer, now: now, &scheduler)
        headers.peerLeft(peer, now: now, &scheduler)
        proceed(now)
    }

    /// Handles an event of the `snap` capability.
    package mutating func handle(_ event: SnapSessions.Event, now: Instant) {
        switch event {
        case .joined(let peer):
            scheduler.add(snap: peer)
            proceed(now)
        case .left(let peer): peerLeft(peer, now: now)
        case .response(let message, let id, let items, let peer):
            received(message, requestID: id, items, from: peer, now: now)
        }
    }

    /// How well a peer has responded; nil before its first request.
    package func responses(of peer: Peer) -> ResponseRecord? { scheduler.peers[peer.connection]?.responses }

    /// What a peer is asked for.
    package func downloads(of peer: Peer, now: Instant) -> [PeerDownload] { scheduler.downloads(of: peer, now: now) }

    // MARK: Responses

    /// Handles an `eth` response. One of the wrong kind leaves the request pending.
    package mutating func received(_ response: EthMessage, from peer: Peer, now: Instant) {
        guard let id = response.requestID else { return }
        let kind = scheduler.kind(of: id, from: peer)
        switch (kind, response) {
        case (.headers, .blockHeaders(_, let list)):
            blocks.headersReceived(list, requestID: id, from: peer, now: now, &scheduler)
        case (.blocks, .blockBodies(_, let list)):
            blocks.bodiesReceived(list, requestID: id, from: peer, now: now, &scheduler)
        case (.trustedHeaders, .blockHeaders(_, let list)), (.headPoll, .blockHeaders(_, let list)):
            headers.headersReceived(list, requestID: id, from: peer, now: now, &scheduler)
        case (let kind?, .blockBodies(_, let list)) where kind.records == .bodies:
            records[kind].received(.bodies(list), requestID: id, from: peer, now: now, &scheduler)
        case (let kind?, .receipts(_, let list)) where kind.records == .receipts:
            records[kind].received(.receipts(list), requestID: id, from: peer, now: now, &scheduler)
        case (let kind?, .blockAccessLists(_, let list)) where kind.records == .accessLists:
            records[kind].received(.accessLists(list), requestID: id, from: peer, now: now, &scheduler)
        default: unexpected(id, from: peer, in: "message \(response.id)")
        }
    }

    /// - Parameter items: the RLP items after the request id.
    private mutating func received(
        _ message: SnapMessageID, requestID id: UInt64, _ items: [UInt8], from peer: Peer, now: Instant
    ) {
        switch (scheduler.kind(of: id, from: peer), message) {
        case (.state, _): state.received(message, requestID: id, items, from: peer, now: now, &scheduler)
        case (.stateProof, _): inquiry.received(message, requestID: id, items, from: peer, now: now, &scheduler)
        case (let kind?, .blockAccessLists) where kind.records == .accessLists:
            guard let lists = try? EncodedRecords(accessLists: items) else {
                return outbox.append(.report(.protocolBreach, by: peer))
            }
            records[kind].received(lists, requestID: id, from: peer, now: now, &scheduler)
        default: unexpected(id, from: peer, in: "\(message)", of: "snap")
        }
    }

    private mutating func unexpected(_ id: UInt64, from peer: Peer, in message: String, of name: String? = nil) {
        guard scheduler.isUnsolicited(id, from: peer) else { return }
        outbox.append(.report(.unsolicitedResponse.detailed(in: message, of: name), by: peer))
    }
}

extension [RecordDownloader] {
    /// - Precondition: `kind` is one of `Downloads.recordKinds`.
    subscript(kind: DownloadKind) -> RecordDownloader {
        _read { yield self[kind.rawValue - DownloadKind.bodies.rawValue] }
        _modify { yield &self[kind.rawValue - DownloadKind.bodies.rawValue] }
    }
}

extension PeerHead {
    fileprivate init(_ head: EthStatus.Head) {
        switch head {
        case .totalDifficulty(let total, let hash): self.init(hash: hash, totalDifficulty: total)
        case .range(let range): self.init(hash: range.latestHash, number: range.latest)
        }
    }
}
