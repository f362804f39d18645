import StarlingDevP2P
import StarlingEthWire
import StarlingPrimitives
import StarlingSansIO
import StarlingStorage
import StarlingSync

/// The `eth` capability in all its versions. It exchanges Status, and serves requests from the store. All other
/// messages are passed to `EthNode` as events.
struct EthSessions: Capability {
    typealias Message = EthMessage
    typealias Event = SessionEvent

    /// The response that a job has read from the store.
    struct JobResult: Sendable {
        let peer: Peer
        let response: EthMessage?
        /// Headers to keep in memory.
        var recent: RecentHeaders.Run?
    }

    static let name = EthVersion.newest.name
    static let versions = EthVersion.offered().map(\.number)
    static let limits = EthVersion.limits
    static let hasHandshake = true

    private enum Session: Sendable {
        /// `sentHead` is the head in our Status.
        case awaitingStatus(sentHead: Hash32)
        case open(Serving)
    }

    /// The requests of a peer. They are answered one after the other, as in go-ethereum, because clients may rely on
    /// the order.
    private struct Serving: Sendable {
        var isRunning = false
        var waiting = BoundedQueue<Request>(maxCount: EthSessions.maxWaiting)
        /// Whether reading from the peer is paused because too many of its requests are queued.
        var isBusy = false
        /// Whether reading from the peer is paused because its transactions await validation.
        var hasBackpressure: Bool = false
    }

    private struct Request: Sendable {
        let message: EthMessage
        /// When the request arrived.
        let at: Instant
    }

    /// At `highWatermark` waiting requests of a peer, reading from it pauses until there are fewer than `lowWatermark`. An
    /// honest peer may send requests without waiting for responses. go-ethereum reads a request after it has answered
    /// the previous one.
    private static var highWatermark: Int { 32 }
    private static var lowWatermark: Int { 8 }
    /// Requests that were in flight when reading paused are still accepted. The runtime limits their bytes, so an
    /// honest peer stays far below this number.
    private static var maxWaiting: Int { 32_768 }

    /// The limit for all responses that are sent from memory, without a job, at one instant. It bounds the duration of
    /// a call, and the bytes that are sent to a peer before the node detects that the peer isn't reading.
    private static var maxBytesAtOnce: Int { 256 << 10 }

    var chain: EthView {
        didSet { recent.follow(chain.head) }
    }
    private var recent: RecentHeaders
    private var sentAtOnce: (at: Instant?, bytes: Int) = (nil, 0)
    var forkWatch = ForkWatch()
    let server: ChainServer
    /// The versions that are offered to peers.
    let descriptors: [CapabilityDescriptor]
    private var sessions: [ConnectionID: Session] = [:]
    /// The times at which to disconnect peers whose Status hasn't arrived.
    private var timeouts = DeadlineHeap<ConnectionID>()
    /// The Status of peers whose session is being opened.
    private var opening: [ConnectionID: Opening] = [:]
    /// The peers whose session is open.
    private var members: Set<ConnectionID> = []

    private struct Opening: Sendable {
        let status: EthStatus
        let sentHead: Hash32
    }

    /// - Parameters:
    ///   - withCells: whether to offer the versions that exchange blob cells (EIP-7594).
    ///   - newest: the newest version to offer; nil for all.
    init(chain: EthView, server: ChainServer, withCells: Bool = false, newest: UInt64? = nil) {
        self.chain = chain
        self.server = server
        recent = RecentHeaders(head: chain.head.id)
        descriptors = EthVersion.offered(withCells: withCells).filter { $0.number <= newest ?? .max }.map(
            Self.descriptor)
    }

    /// Returns a version's descriptor, including the filter with which connections drop duplicate transaction gossip.
    static func descriptor(of version: EthVersion) -> CapabilityDescriptor {
        var descriptor = version.descriptor
        descriptor.isDuplicate = { EthMessage.isDuplicate(id: $0, payload: $1, version: version, in: $2) }
        return descriptor
    }

    /// Whether the peer's Status has arrived and is compatible.
    func isOpen(_ peer: Peer) -> Bool {
        if case .open = sessions[peer.connection] { true } else { false }
    }

    /// Whether the kernel has opened the session and given the peer a slot, which happens after `isOpen` becomes true.
    func isMember(_ peer: Peer) -> Bool { members.contains(peer.connection) }

    mutating func peerJoined(_ peer: Peer, _ node: inout CapabilityContext<Self>) {
        sessions[peer.connection] = .awaitingStatus(sentHead: chain.head.hash)
        node.send(.status(chain.status(version: EthVersion(of: peer))), to: peer)
        setTimeout(of: peer, node.now + peer.timeout(EthLimits.handshakeTimeout), &node)
    }

    mutating func peerLeft(_ peer: Peer, _ node: inout CapabilityContext<Self>) {
        sessions[peer.connection] = nil
        opening[peer.connection] = nil
        if members.remove(peer.connection) != nil { node.emit(.left(peer)) }
        setTimeout(of: peer, nil, &node)
    }

    mutating func sessionOpened(_ peer: Peer, _ node: inout CapabilityContext<Self>) {
        guard let opening = opening.removeValue(forKey: peer.connection) else { return }
        members.insert(peer.connection)
        node.emit(.joined(peer, opening.status, sentHead: opening.sentHead))
    }

    mutating func deadlineReached(_ node: inout CapabilityContext<Self>) {
        while let connection = timeouts.popDue(node.now) {
            guard let peer = node.peers.first(where: { $0.connection == connection }) else { continue }
            sessions[connection] = nil
            node.report(.requestTimeout, by: peer)
            node.disconnect(peer, .timeout)
        }
        node.deadline = timeouts.next
    }

    mutating func received(_ message: Message, from peer: Peer, _ node: inout CapabilityContext<Self>) {
        switch (sessions[peer.connection], message) {
        case (.awaitingStatus(let sentHead), .status(let status)): check(status, sentHead: sentHead, of: peer, &node)
        case (.awaitingStatus, _), (_, .status), (nil, _):
            node.report(.protocolBreach.detailed("Status must be sent first, and only once"), by: peer)
            node.disconnect(peer, .subprotocolError)
        case (.open, .getBlockHeaders), (.open, .getBlockBodies), (.open, .getReceipts),
            (.open, .getBlockAccessLists):
            serve(message, to: peer, &node)
        case (.open, .blockRangeUpdate(let range)) where !range.isValid:
            node.report(.protocolBreach.detailed("the block range is invalid"), by: peer)
            node.disconnect(peer, .subprotocolError)
        // The message is ignored if the peer has no slot.
        case (.open, _): if members.contains(peer.connection) { node.emit(.message(peer, message)) }
        }
    }

    mutating func jobCompleted(_ result: JobResult, _ node: inout CapabilityContext<Self>) {
        if let run = result.recent { recent.add(run) }
        let peer = result.peer
        guard case .open(var serving) = sessions[peer.connection] else { return }
        // This removes the second reference to the queue, so that changing it doesn't copy it.
        sessions[peer.connection] = nil
        if let response = result.response { node.send(response, to: peer) }
        serving.isRunning = false
        while !serving.isRunning, let next = serving.waiting.popFirst() {
            serving.isRunning = respond(to: next, from: peer, &node)
        }
        if serving.isBusy, serving.waiting.count < Self.lowWatermark {
            serving.isBusy = false
            if !serving.hasBackpressure { node.resume(peer) }
        }
        sessions[peer.connection] = .open(serving)
    }

    /// Pauses reading from a peer whose transactions arrive faster than they are validated, or ends that pause.
    mutating func setBackpressure(_ isOn: Bool, on peer: Peer, _ node: inout CapabilityContext<Self>) {
        guard case .open(var serving) = sessions[peer.connection] else { return }
        serving.hasBackpressure = isOn
        sessions[peer.connection] = .open(serving)
        guard !serving.isBusy else { return }
        if isOn { node.pause(peer) } else { node.resume(peer) }
    }

    private mutating func check(
        _ status: EthStatus, sentHead: Hash32, of peer: Peer, _ node: inout CapabilityContext<Self>
    ) {
        if status.networkID == chain.networkID, status.genesisHash == chain.genesisHash {
            forkWatch.record(
                status.forkID, by: peer.endpoint.ip, from: peer.traits.isConfigured ? .configuredPeer : .status, chain,
                unixTime: node.unixTime.unixSeconds)
        }
        if let refusal = chain.refusal(of: status, version: EthVersion(of: peer)) {
            sessions[peer.connection] = nil
            node.refuseSession(with: peer, label: refusal.label, reason: "\(refusal)")
            node.report(refusal.offence.detailed("\(refusal)"), by: peer)
            node.disconnect(peer, .subprotocolError)
        } else {
            sessions[peer.connection] = .open(Serving())
            opening[peer.connection] = Opening(status: status, sentHead: sentHead)
            node.openSession(with: peer, isBehind: chain.isAhead(of: status.head))
        }
        setTimeout(of: peer, nil, &node)
    }

    private mutating func setTimeout(of peer: Peer, _ moment: Instant?, _ node: inout CapabilityContext<Self>) {
        timeouts.set(peer.connection, to: moment)
        node.deadline = timeouts.next
    }

    /// Responds to a request, or queues it behind the peer's earlier requests.
    private mutating func serve(_ message: EthMessage, to peer: Peer, _ node: inout CapabilityContext<Self>) {
        guard case .open(var serving) = sessions[peer.connection] else { return }
        sessions[peer.connection] = nil
        let request = Request(message: message, at: node.now)
        if serving.isRunning {
            guard serving.waiting.append(request) else {
                sessions[peer.connection] = .open(serving)
                return node.report(.spam.detailed("too many pending requests"), by: peer)
            }
            if !serving.isBusy, serving.waiting.count >= Self.highWatermark {
                serving.isBusy = true
                if !serving.hasBackpressure { node.pause(peer) }
            }
        } else {
            serving.isRunning = respond(to: request, from: peer, &node)
        }
        sessions[peer.connection] = .open(serving)
    }

    /// Responds at once with headers that are in memory. Otherwise a worker thread builds the response, once the upload limit allows it.
    ///
    /// - Returns: whether a job was started.
    private mutating func respond(to request: Request, from peer: Peer, _ node: inout CapabilityContext<Self>) -> Bool {
        let (server, message, version) = (server, request.message, EthVersion(of: peer))
        let known = recent.response(to: message)
        if sentAtOnce.at != node.now { sentAtOnce = (node.now, 0) }
        if let known, node.mayRespondAtOnce(to: peer), sentAtOnce.bytes + known.byteCount <= Self.maxBytesAtOnce {
            sentAtOnce.bytes += known.byteCount
            node.send(known.message(), to: peer)
            return false
        }
        let gap = recent.gap
        let estimate = server.largestAnswer(to: message)
        // go-ethereum disconnects a peer that sends fewer headers than requested.
        let isIndivisible = if case .getBlockHeaders = message { true } else { false }
        node.serve("serve eth", to: peer, bytes: estimate, since: request.at, isIndivisible: isIndivisible) { granted in
            // The headers of some chains are larger than the estimate.
            let bytes = isIndivisible && granted > 0 ? EthLimits.softResponseBytes : granted
            if let known { return JobResult(peer: peer, response: known.message(maxBytes: bytes)) }
            return JobResult(
                peer: peer, response: server.answer(to: message, version: version, maxBytes: bytes),
                recent: bytes > 0 ? try? gap?.read(for: message, from: server) : nil)
        }
        return true
    }

    /// Sends a message to those of `peers` whose Status is compatible. It is encoded once for each version.
    func send(
        _ message: EthMessage, to peers: [Peer], keepsDuplicates: Bool = false, _ node: inout CapabilityContext<Self>
    ) {
        node.broadcast(
            message, to: peers.filter(isOpen), gossipKeys: message.gossipKeys, keepsDuplicates: keepsDuplicates)
    }
}
