import Chain
package import DevP2P
package import EthWire
import Primitives
package import SansIO
import Storage

/// All of a node's downloaders, for the chain and the state.
///
///     peer events, responses, job results -> Downloads -> the responsible downloader -> DownloadsAction
///
/// Each kind of data has its own downloader, and they run concurrently. Events that concern all of them go through this
/// type; the owner passes others directly to the downloader. A response is routed to the downloader that sent the
/// request (`RequestLog`).
package struct Downloads: Sendable {
    /// The downloaders, in the order in which their actions are performed.
    package enum Source: CaseIterable, Sendable {
        case bodies, receipts, accessLists, headers, blocks, state, inquiry, oldBodies, oldReceipts, oldAccessLists
    }

    /// Whole blocks of the best chain that peers have.
    package var blocks: BlockDownloader
    /// The headers that lead to a trusted block. Idle on a chain whose seals the node can check.
    package var headers: TrustedHeaders
    /// The bodies of the trusted chain.
    package var bodies = RecordDownloader(.bodies)
    /// Idle on a chain that the node executes, like `accessLists`.
    package var receipts = RecordDownloader(.receipts)
    package var accessLists = RecordDownloader(.accessLists)
    package var backfill: Backfill = Backfill()
    package var oldAccessLists = AccessListBackfill()
    /// The state of a recent block, where the node doesn't execute all blocks.
    package var states: StateSync

    var requests = RequestLog()
    var outbox = Outbox<DownloadsAction>()

    package init(blocks: BlockDownloader, headers: TrustedHeaders, states: StateSync) {
        (self.blocks, self.headers, self.states) = (blocks, headers, states)
    }

    /// When to call `deadlineReached` next; nil for never.
    package var deadline: Instant? {
        var earliest = Instant.distantFuture
        func note(_ deadline: Instant?) { if let deadline, deadline < earliest { earliest = deadline } }
        note(blocks.deadline)
        note(headers.deadline)
        note(bodies.deadline)
        note(receipts.deadline)
        note(accessLists.deadline)
        note(oldAccessLists.downloader.deadline)
        note(backfill.bodies.deadline)
        note(backfill.receipts.deadline)
        note(states.downloader.deadline)
        note(states.inquiry.deadline)
        return earliest < .distantFuture ? earliest : nil
    }

    /// The progress of each kind of data; nil for one that is complete or not wanted.
    package var progress: [(SyncPhase.Kind, (done: UInt64, total: UInt64)?)] {
        let phases = states.downloader.phases
        return [
            (.headers, headers.progress), (.bodies, bodies.progress), (.receipts, receipts.progress),
            (.accessLists, accessLists.progress), (.blocks, blocks.progress.map { ($0.current, $0.target) }),
        ] + StateDownloader.kinds.map { ($0, phases[$0]) }
    }

    /// The number of the newest trusted block whose header is stored, if it is more than 8 above `head`; else nil.
    package func trustedTarget(above head: UInt64) -> UInt64? {
        guard headers.isActive, let top = headers.chain.segments.first?.top.number, top > head + 8 else { return nil }
        return top
    }

    /// The last block of the chain that is being downloaded, as announced by peers or trusted; nil if none is.
    package func target(above head: UInt64) -> UInt64? { blocks.progress?.target ?? trustedTarget(above: head) }

    /// The oldest block whose body is offered by the peers whose chains reach `block`; nil without peers.
    package func oldestOffered(reaching block: UInt64) -> UInt64? { bodies.oldestOffered(reaching: block) }

    /// Postpones the timeouts of requests to peers that are still sending (`HostContext.transfers`).
    private mutating func extendTimeouts(_ transfers: [ConnectionID: Instant], now: Instant) {
        blocks.extendTimeouts(transfers, now: now)
        // A poll waits for all of its peers, so one must not prolong it.
        headers.requests.extendTimeouts(transfers) { if case .poll = $0 { false } else { true } }
        updateRecordDownloaders { $0.requests.extendTimeouts(transfers) }
        states.downloader.requests.extendTimeouts(transfers)
        states.inquiry.requests.extendTimeouts(transfers)
    }

    /// Handles timeouts. Call it when `deadline` is reached.
    package mutating func deadlineReached(now: Instant, transfers: [ConnectionID: Instant]? = nil) {
        if let transfers { extendTimeouts(transfers, now: now) }
        blocks.deadlineReached(now: now)
        headers.deadlineReached(now: now)
        updateRecordDownloaders { $0.deadlineReached(now: now) }
        states.downloader.deadlineReached(now: now)
        states.inquiry.deadlineReached(now: now)
    }

    private mutating func updateRecordDownloaders(_ update: (inout RecordDownloader) -> Void) {
        update(&bodies)
        update(&receipts)
        update(&backfill.bodies)
        update(&backfill.receipts)
        update(&accessLists)
        update(&oldAccessLists.downloader)
    }

    // MARK: Peers

    /// Adds a peer that has sent its Status.
    ///
    /// - Parameter snap: the same peer with its version of `snap`; nil if it doesn't support `snap`.
    package mutating func peerJoined(_ peer: Peer, _ status: EthStatus, snap: Peer?, now: Instant) {
        let range: BlockRange? = if case .range(let range) = status.head { range } else { nil }
        blocks.peerJoined(peer, head: PeerHead(status.head), now: now)
        headers.peerJoined(peer, latest: range?.latest, now: now)
        updateRecordDownloaders { $0.peerJoined(peer, snap: snap, range: range, now: now) }
        if let range { blocks.earliestChanged(of: peer, to: range.earliest) }
    }

    /// Records a peer's new block range.
    package mutating func rangeChanged(of peer: Peer, to range: BlockRange, now: Instant) {
        headers.latestChanged(of: peer, to: range.latest)
        updateRecordDownloaders { $0.rangeChanged(of: peer, to: range, now: now) }
        blocks.earliestChanged(of: peer, to: range.earliest)
        blocks.headChanged(of: peer, to: PeerHead(hash: range.latestHash, number: range.latest), now: now)
    }

    /// Removes a peer whose session of `eth` has ended.
    package mutating func peerLeft(_ peer: Peer, now: Instant) {
        blocks.peerLeft(peer, now: now)
        headers.peerLeft(peer, now: now)
        updateRecordDownloaders { $0.peerLeft(peer, now: now) }
        requests.removeAll(of: peer)
    }

    /// Adds a `snap` peer.
    package mutating func snapJoined(_ peer: Peer, now: Instant) {
        states.downloader.peerJoined(peer, now: now)
        states.inquiry.peerJoined(peer, now: now)
    }

    /// Removes a `snap` peer.
    package mutating func snapLeft(_ peer: Peer, now: Instant) {
        states.downloader.peerLeft(peer, now: now)
        states.inquiry.peerLeft(peer, now: now)
    }

    // MARK: Responses

    /// Handles an `eth` response.
    package mutating func received(_ response: EthMessage, from peer: Peer, now: Instant) {
        guard let number = response.requestID else { return }
        let request = requests[number, peer]
        let id = request?.id ?? 0
        switch (request?.source, response) {
        case (.blocks, .blockHeaders(_, let headers)):
            blocks.headersReceived(headers, requestID: id, from: peer, now: now)
        case (.blocks, .blockBodies(_, let bodies)):
            blocks.bodiesReceived(bodies, requestID: id, from: peer, now: now)
        case (.headers, .blockHeaders(_, let headers)):
            self.headers.headersReceived(headers, requestID: id, from: peer, now: now)
        case (.bodies, .blockBodies(_, let bodies)):
            self.bodies.received(.bodies(bodies), requestID: id, from: peer, now: now)
        case (.receipts, .receipts(_, let receipts)):
            self.receipts.received(.receipts(receipts), requestID: id, from: peer, now: now)
        case (.oldBodies, .blockBodies(_, let bodies)):
            backfill.bodies.received(.bodies(bodies), requestID: id, from: peer, now: now)
        case (.oldReceipts, .receipts(_, let receipts)):
            backfill.receipts.received(.receipts(receipts), requestID: id, from: peer, now: now)
        case (.accessLists, .blockAccessLists(_, let lists)):
            accessLists.received(.accessLists(lists), requestID: id, from: peer, now: now)
        case (.oldAccessLists, .blockAccessLists(_, let lists)):
            oldAccessLists.downloader.received(.accessLists(lists), requestID: id, from: peer, now: now)
        default: return unexpected(number, from: peer.violating(in: "message \(response.id)"))
        }
        requests.remove(number)
    }

    /// Handles a `snap` response.
    ///
    /// - Parameter items: the RLP items after the request id.
    package mutating func received(
        _ kind: SnapMessageID, requestID number: UInt64, _ items: [UInt8], from peer: Peer, now: Instant
    ) {
        let request = requests[number, peer]
        let id = request?.id ?? 0
        switch (request?.source, kind) {
        case (.state, _): states.downloader.received(kind, requestID: id, items, from: peer, now: now)
        case (.inquiry, _): states.inquiry.received(kind, requestID: id, items, from: peer, now: now)
        case (.accessLists, .blockAccessLists), (.oldAccessLists, .blockAccessLists):
            guard let lists = try? EncodedRecords(accessLists: items) else {
                return outbox.append(.report(.protocolBreach, by: peer))
            }
            if request?.source == .accessLists {
                accessLists.received(lists, requestID: id, from: peer, now: now)
            } else {
                oldAccessLists.downloader.received(lists, requestID: id, from: peer, now: now)
            }
        default: return unexpected(number, from: peer.violating(in: "\(kind)", of: "snap"))
        }
        requests.remove(number)
    }
}

extension Downloads {
    /// Handles a response that matches no request, or a request of another kind.
    private mutating func unexpected(_ number: UInt64, from peer: Peer) {
        if requests.isUnsolicited(number) { outbox.append(.report(.unsolicitedResponse, by: peer)) }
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
