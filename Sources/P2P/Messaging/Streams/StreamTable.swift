import StarlingDevP2P
import StarlingSansIO

/// A node's byte streams: opening, accepting, and sharing each connection between them.
///
/// Once the application has a stream's handle, its state stays here until `close`, even after the connection has ended.
struct StreamTable: Sendable {
    typealias Context = MessageProtocol.Context

    /// The maximum number of active streams that each side may have opened on one connection.
    static let maxStreams: Int = 32

    /// How long a stream of an unknown type waits, because the task that accepts it may be just starting.
    private static let unservedGrace: Duration = .seconds(1)
    /// How long a write without a timeout waits for an Ack. A peer sends those whether or not its application reads.
    private static let ackTimeout: Duration = .seconds(45)

    private struct Link: Sendable {
        /// When the last Ack arrived, or the last Data frame was sent.
        var lastProgress: Instant = .init(nanoseconds: 0)
        var pacer: StreamPacer = .init()
        /// The connection's streams, the next to send first. Inactive ones are removed when a stream opens.
        var order: [StreamHandle] = []
        /// The origin of the times in this node's Acks.
        var firstArrival: Instant?
        var lastLocalID: UInt64 = 0
        var lastRemoteID: UInt64 = 0
    }

    private(set) var states: [StreamHandle: StreamState] = [:]
    private var links: [Peer: Link] = [:]
    /// The streams that the application hasn't accepted, oldest first.
    private var offers: [(handle: StreamHandle, header: Envelope, arrival: Instant)] = []
    private var acceptors: [(ticket: UInt64, name: String)] = []
    /// The names of the headers that the application has asked for.
    var served: Set<String> = []
    var idleTimeout: Duration?

    // MARK: Local operations

    mutating func open(_ header: Envelope, ticket: UInt64, to peer: Peer, _ node: inout Context) throws(MessageError) {
        guard header.value.byteCount <= StreamFrame.maxHeaderBytes else {
            throw .coding(
                "the stream's header has \(header.value.byteCount) bytes, and the limit is \(StreamFrame.maxHeaderBytes); "
                    + "write the data to the stream")
        }
        let handle = StreamHandle(peer: peer, id: (links[peer]?.lastLocalID ?? 0) + 2)
        guard add(StreamState(handle, opener: ticket)) else { throw .busy }
        links[peer]?.lastLocalID = handle.id
        node.send(MessageFrame(.stream(id: handle.id, .open(header))), to: peer)
    }

    mutating func abandonOpen(
        _ ticket: UInt64, to peer: Peer, _ pending: inout PendingOperations, _ node: inout Context
    ) {
        guard let handle = links[peer]?.order.first(where: { states[$0]?.opener == ticket }) else { return }
        close(handle, reason: "the stream was cancelled", &pending, &node)
    }

    mutating func accept(_ name: String, ticket: UInt64, _ pending: inout PendingOperations, _ node: inout Context) {
        served.insert(name)
        acceptors.append((ticket, name))
        matchOffer(name, &pending, &node)
    }

    mutating func abandonAccept(_ ticket: UInt64) { acceptors.removeAll { $0.ticket == ticket } }

    mutating func perform(
        _ operation: StreamOperation, on handle: StreamHandle, ticket: UInt64, _ pending: inout PendingOperations,
        _ node: inout Context
    ) {
        guard states[handle] != nil else { return pending.fail(ticket, .streamClosed, &node) }
        switch operation {
        case .read: states[handle]?.read(ticket: ticket, &pending, &node)
        case .write(let bytes): states[handle]?.write(bytes, ticket: ticket, &pending, &node)
        case .finish: states[handle]?.write(nil, ticket: ticket, &pending, &node)
        case .close(let reason):
            close(handle, reason: reason, &pending, &node)
            pending.succeed(ticket, .init(), &node)
        }
    }

    mutating func close(
        _ handle: StreamHandle, reason: String, _ pending: inout PendingOperations, _ node: inout Context
    ) {
        states[handle]?.reset(reason, &pending, &node)
        states[handle] = nil
    }

    /// Sends frames of the connection's streams in turn, as far as credit, the pacer and `budget` allow.
    mutating func sendData(
        to peer: Peer, _ budget: inout UploadAllowance, _ pending: inout PendingOperations, _ node: inout Context
    ) {
        guard var link = links.removeValue(forKey: peer) else { return }
        while link.pacer.hasCapacity, let index = link.order.firstIndex(where: { states[$0]?.isSendable == true }) {
            let handle = link.order[index]
            let count = states[handle]?.nextBytes(limit: min(link.pacer.frameBytes, budget.frameBytes)) ?? 0
            guard budget.take(count + StreamPacer.frameOverhead) else { break }
            states[handle]?.sendNext(count, &pending, &node)
            if count > 0 {
                link.pacer.sent(count, now: node.now)
                link.lastProgress = node.now
            }
            link.order.remove(at: index)
            link.order.append(handle)
        }
        links[peer] = link
    }

    // MARK: Deadlines

    /// Limits the lack of progress of an operation that waits without a timeout.
    mutating func watch(
        _ ticket: UInt64, on handle: StreamHandle, _ pending: inout PendingOperations, _ node: inout Context
    ) {
        guard case .stream(_, let operation, _)? = pending[ticket], idleTimeout != nil || !operation.isRead else {
            return
        }
        states[handle]?.lastProgress = node.now
        pending.setDeadline(node.now + (idleTimeout?.clampedTimeout ?? Self.ackTimeout), of: ticket, &node)
    }

    /// Returns the limit that a watched operation has exceeded. If there is none, it schedules the next check.
    mutating func exceededLimit(
        ticket: UInt64, on handle: StreamHandle, _ pending: inout PendingOperations, _ node: inout Context
    ) -> Duration? {
        let limit: Duration = idleTimeout?.clampedTimeout ?? Self.ackTimeout * handle.peer.traits.timeoutScale
        // An Ack can wait behind a large message.
        if links[handle.peer]?.pacer.hasCapacity == true || node.isTransferring(with: handle.peer) {
            links[handle.peer]?.lastProgress = node.now
        }
        let progress: Instant? = idleTimeout == nil ? links[handle.peer]?.lastProgress : states[handle]?.lastProgress
        let due: Instant = (progress ?? node.now) + limit
        guard due > node.now else { return limit }
        pending.setDeadline(due, of: ticket, &node)
        return nil
    }

    /// Refuses the streams of types that the application hasn't asked for within the grace period.
    mutating func refuseUnserved(_ pending: inout PendingOperations, _ node: inout Context) {
        while let index = offers.firstIndex(where: { !served.contains($0.header.name) }) {
            let due: Instant = offers[index].arrival + Self.unservedGrace
            guard due <= node.now else { return pending.retry(at: due, &node) }
            let offer = offers.remove(at: index)
            close(offer.handle, reason: StreamFrame.unservedPrefix + offer.header.name, &pending, &node)
        }
    }

    // MARK: Peers

    mutating func receiveAck(from peer: Peer, arrival: UInt64?, now: Instant) throws(WireError) {
        guard links[peer]?.pacer.acknowledge(arrival: arrival, now: now) == true else { throw .ruleBroken }
        links[peer]?.lastProgress = now
    }

    /// Frames of an unknown stream are ignored, because they may have crossed its Reset.
    mutating func receive(
        _ frame: StreamFrame, id: UInt64, from peer: Peer, _ pending: inout PendingOperations, _ node: inout Context
    ) throws(WireError) {
        let handle = StreamHandle(peer: peer, id: id ^ 1)
        if case .open(let header) = frame {
            guard id.isMultiple(of: 2), id > links[peer]?.lastRemoteID ?? 0 else { throw .ruleBroken }
            links[peer, default: Link()].lastRemoteID = id
            guard add(StreamState(handle, opener: nil)) else {
                return node.send(MessageFrame(.stream(id: handle.id, .reset(isBusy: true, reason: []))), to: peer)
            }
            offers.append((handle, header, node.now))
            if !served.contains(header.name) { pending.retry(at: node.now + Self.unservedGrace, &node) }
            return matchOffer(header.name, &pending, &node)
        }
        try states[handle]?.receive(frame, &pending, &node)
        if case .data = frame {
            let start = links[peer]?.firstArrival ?? node.now
            links[peer]?.firstArrival = start
            node.send(MessageFrame(.ack(arrival: UInt64(clamping: (node.now - start).nanoseconds / 1_000))), to: peer)
        }
        if case .reset = frame { removeIfUnclaimed(handle) }
    }

    mutating func peerLeft(_ peer: Peer, _ pending: inout PendingOperations, _ node: inout Context) {
        for handle in links.removeValue(forKey: peer)?.order ?? [] {
            states[handle]?.fail(.disconnected, &pending, &node)
            removeIfUnclaimed(handle)
        }
    }

    // MARK: Bookkeeping

    /// Returns false if the side that opens the stream has too many.
    private mutating func add(_ state: StreamState) -> Bool {
        let handle = state.handle
        let active = links[handle.peer]?.order.filter { states[$0]?.isActive == true } ?? []
        guard active.count(where: { $0.id % 2 == handle.id % 2 }) < Self.maxStreams else { return false }
        links[handle.peer, default: Link()].order = active + [handle]
        states[handle] = state
        return true
    }

    private mutating func matchOffer(_ name: String, _ pending: inout PendingOperations, _ node: inout Context) {
        guard let acceptor = acceptors.firstIndex(where: { $0.name == name }),
            let offer = offers.firstIndex(where: { $0.header.name == name })
        else { return }
        let (handle, header, _) = offers.remove(at: offer)
        states[handle]?.grant(StreamState.window, &node)
        pending.succeed(acceptors.remove(at: acceptor).ticket, .init(value: header.value, stream: handle), &node)
    }

    /// Removes a failed stream whose handle the application never got, and therefore can't close.
    private mutating func removeIfUnclaimed(_ handle: StreamHandle) {
        guard let state = states[handle] else { return }
        let offer = offers.firstIndex { $0.handle == handle }
        if let offer { offers.remove(at: offer) }
        if offer != nil || state.opener != nil { states[handle] = nil }
    }
}
