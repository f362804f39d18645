import CQUIC
import NIOCore
import StarlingPrimitives
import StarlingRuntime

/// One QUIC connection, which carries one stream.
///
///     handshake --> opening --stream opened--> open --channel closed--> lingering --> ended
///
/// Each stage can also end by an error or a timeout. The library's callbacks only record what has happened, because it
/// isn't reentrant; `process` acts on that, and is the only place that calls the node.
///
/// It is `@unchecked Sendable`: all variables are only used on the endpoint's event loop.
final class QUICConnection: NIOScheduledCallbackHandler, @unchecked Sendable {
    private enum Stage {
        case handshake
        case opening
        case open(QUICStreamChannel)
        /// The channel is closed, and its last bytes are being delivered.
        case lingering
        case ended
    }

    /// The limit on a connection's routes. With an honest peer there are about ten: this end's connection IDs, and the
    /// stateless reset tokens of the peer's IDs in use.
    private static let maxRoutes: Int = 64

    private let endpoint: QUICEndpoint
    /// The peer's first address. Its slot stays counted against this address after a migration.
    private let remote: Endpoint
    private var handle: OpaquePointer?
    private var stage: Stage = .handshake
    /// Nil for a dialed connection: the node limits its dials.
    private var pool: ConnectionSlots.Pool?
    private var routes: [Route] = []
    /// Set for a dialed connection, until the dial has a result.
    private var dialed: EventLoopPromise<TransportStream>?
    /// The local address of a dialed connection.
    private var dialedFrom: quic_address?
    /// Set if the peer is a browser.
    private var webTransport: WebTransportParser?
    private var owesResponse: Bool = false
    private var isStreamRequested: Bool = false
    /// The peer's latest proven address, and the number of path validations so far.
    private var validated: (address: Endpoint, count: UInt32)
    private var isScheduled: Bool = false
    /// The end of the current stage.
    private var deadline: NIODeadline = .distantFuture
    private var timer: (callback: NIOScheduledCallback, firesAt: NIODeadline)?
    let input: StreamInput = StreamInput()

    init(_ endpoint: QUICEndpoint, remote: Endpoint) {
        (self.endpoint, self.remote, validated) = (endpoint, remote, (remote, 0))
    }

    private var limits: QUICLimits { endpoint.limits }
    private var isBrowser: Bool { webTransport != nil }
    private var stream: Int64 { isBrowser ? WebTransportParser.pageStream : 0 }
    private var phase: quic_phase { handle.map { quic_connection_status($0).pointee.phase } ?? .QUIC_PHASE_FAILED }

    // MARK: For the endpoint

    func dial(_ path: quic_path, certificateHashes hashes: [UInt8], promise: EventLoopPromise<TransportStream>) {
        let now: NIODeadline = .now()
        (dialed, dialedFrom, deadline) = (promise, path.local, now + TimeAmount(endpoint.context.dialTimeout))
        var options: quic_options = makeOptions()
        handle = quic_connection_dial(
            endpoint.socket.handle, &options, path, hashes, hashes.count, now.uptimeNanoseconds)
        schedule()
    }

    func accept(_ packet: inout quic_packet, in pool: ConnectionSlots.Pool, now: NIODeadline) {
        (self.pool, deadline) = (pool, now + limits.handshakeTimeout)
        var options: quic_options = makeOptions()
        handle = quic_connection_accept(endpoint.socket.handle, &options, &packet, now.uptimeNanoseconds)
        receive(&packet, now: now)
        // The library wants a validated address before it buffers a ClientHello that arrives out of order.
        if phase == .QUIC_PHASE_NEEDS_RETRY { endpoint.sendRetry(&packet, now: now) }
        if let error = QUICError(phase) { end(error) }
    }

    func receive(_ packet: inout quic_packet, now: NIODeadline) {
        guard let handle else { return }
        // The library ignores packets to any local address but the dial's, which may be the unspecified address.
        var packet: quic_packet = packet
        if let dialedFrom { packet.path.local = dialedFrom }
        quic_connection_receive(handle, &packet, now.uptimeNanoseconds)
        schedule()
    }

    /// Ends the connection within the reading grace period.
    func stop() {
        if case .open(let channel) = stage { channel.close0(error: QUICError.stopped, mode: .all, promise: nil) }
        guard case .lingering = stage else { return end(.stopped) }
        deadline = min(deadline, .now() + limits.readingGrace)
        schedule()
    }

    /// Advances the stage, passes input to the channel, and sends packets.
    func process() {
        guard let handle else { return end(.failed) }
        guard isScheduled else { return }
        let now: NIODeadline = .now()
        if case .handshake = stage, phase == .QUIC_PHASE_ESTABLISHED { completeHandshake(handle, now: now) }
        respondToBrowser()
        if case .opening = stage, isStreamRequested { openStream(now: now) }
        if case .open(let channel) = stage { channel.deliverInput() }
        // The steps above may have ended the connection.
        guard self.handle != nil else { return }
        isScheduled = false
        let expiry: UInt64 = quic_connection_send(handle, NIODeadline.now().uptimeNanoseconds)
        if let error = QUICError(phase) { return end(error) }
        noteMigrations(handle)
        if case .lingering = stage, backlog.unacknowledged == 0 {
            // A node ends its stream once it has read ours or no longer needs it. A browser may still be reading.
            deadline = min(deadline, input.hasEnded && !isBrowser ? now : now + limits.readingGrace)
        }
        if case .opening = stage, input.hasEnded { return end(.closedByPeer) }
        guard now < deadline else { return end(.timedOut) }
        setTimer(min(deadline, .uptimeNanoseconds(min(expiry, NIODeadline.distantFuture.uptimeNanoseconds))))
        if case .open(let channel) = stage { channel.updateOutput() }
    }

    func handleScheduledCallback(eventLoop: some EventLoop) {
        timer = nil
        isScheduled = true
        process()
    }

    // MARK: For the channel

    var backlog: quic_backlog { handle.map { quic_stream_backlog($0, stream) } ?? quic_backlog() }

    /// Queues bytes. Returns false if the connection has ended, or memory is exhausted.
    func write(_ bytes: UnsafeRawBufferPointer) -> Bool {
        handle.map { quic_stream_write($0, stream, bytes.baseAddress, bytes.count) } ?? false
    }

    func finishOutput() {
        if let handle { quic_stream_finish(handle, stream) }
        schedule()
    }

    /// Lets the peer send this many more bytes.
    func allow(_ count: Int) {
        if let handle { quic_stream_allow(handle, stream, count) }
    }

    func channelClosed() {
        guard case .open = stage else { return }
        (stage, deadline) = (.lingering, .now() + limits.lingerTimeout)
        input.discard()
        finishOutput()
    }

    func schedule() {
        guard !isScheduled else { return }
        isScheduled = true
        endpoint.schedule(self)
    }

    // MARK: Stages

    private func completeHandshake(_ handle: OpaquePointer, now: NIODeadline) {
        endpoint.status.update { $0.statistics.handshakes += 1 }
        (stage, deadline) = (.opening, now + limits.streamTimeout)
        if dialed != nil {
            isStreamRequested = true
            end(.failed, if: quic_stream_open(handle, true) != stream)
        } else if !move(to: isBrowser ? .openingBrowsers : .openingNodes, now: now) {
            refuse()
        } else if isBrowser {
            let (control, bytes): (Int64, [UInt8]) = (
                quic_stream_open(handle, false), WebTransportParser.controlStreamBytes
            )
            end(.failed, if: control < 0 || !quic_stream_write(handle, control, bytes, bytes.count))
        }
    }

    private func respondToBrowser() {
        guard owesResponse, let handle else { return }
        owesResponse = false
        let bytes: [UInt8] = WebTransportParser.response
        end(.failed, if: !quic_stream_write(handle, WebTransportParser.connectStream, bytes, bytes.count))
    }

    private func openStream(now: NIODeadline) {
        guard let handle else { return }
        guard dialed != nil || move(to: isBrowser ? .browsers : .nodes, now: now) else { return refuse() }
        let buffers: QUICLimits.Buffers = isBrowser ? limits.browserBuffers : limits.nodeBuffers
        quic_connection_limit_heap(handle, buffers.libraryHeap)
        let channel: QUICStreamChannel = QUICStreamChannel(self, on: endpoint.socket, remote: remote, buffers: buffers)
        (stage, deadline) = (.open(channel), .distantFuture)
        var opened: TransportStream = TransportStream(channel, remote: remote)
        if isBrowser {
            (opened.isBrowser, opened.protocolName) = (true, "webtransport")
        } else {
            opened.channelBinding = withUnsafeBytes(of: quic_connection_status(handle).pointee.binding) { Hash32($0) }
        }
        if let promise = dialed.take() { promise.succeed(opened) } else { endpoint.context.accept(opened) }
        channel.readIfAutomatic()
    }

    private func noteMigrations(_ handle: OpaquePointer) {
        let count: UInt32 = quic_connection_status(handle).pointee.validations
        guard count != validated.count, let address = Endpoint(quic_connection_remote(handle)) else { return }
        if address != validated.address { endpoint.status.update { $0.statistics.migrations += 1 } }
        validated = (address, count)
        if case .open(let channel) = stage { channel.peerMoved(to: address) }
    }

    /// Exchanges the connection's slot for one of another pool. Returns false if that is full.
    private func move(to next: ConnectionSlots.Pool, now: NIODeadline) -> Bool {
        guard let pool, pool != next else { return true }
        guard endpoint.slots.take(next, for: remote.ip, now: now) else { return false }
        endpoint.slots.release(pool, for: remote.ip)
        self.pool = next
        return true
    }

    private func refuse() {
        endpoint.status.update { $0.statistics.refusedConnections += 1 }
        if let handle { quic_connection_close(handle, true, NIODeadline.now().uptimeNanoseconds) }
        end(.failed)
    }

    /// Notifies the peer and the node, and frees everything.
    private func end(_ error: QUICError, if condition: Bool = true) {
        guard condition else { return }
        if case .ended = stage { return }
        let former: Stage = stage
        stage = .ended
        timer.take()?.callback.cancel()
        if let handle = handle.take() {
            quic_connection_close(handle, false, NIODeadline.now().uptimeNanoseconds)
            quic_connection_free(handle)
        }
        for route in routes { endpoint.routes[route] = nil }
        if let pool { endpoint.slots.release(pool, for: remote.ip) }
        endpoint.remove(self)
        dialed.take()?.fail(error)
        if case .open(let channel) = former { channel.connectionEnded(error) }
    }

    /// Keeps a timer that fires earlier, so that a deadline that moves with every packet rarely needs a new one.
    private func setTimer(_ time: NIODeadline) {
        if let timer, timer.firesAt <= time { return }
        timer?.callback.cancel()
        // It throws only if the loop has shut down.
        timer = (try? endpoint.context.eventLoop.scheduleCallback(at: time, handler: self)).map { ($0, time) }
    }

    // MARK: From the library

    /// The endpoint retains the connection for as long as the library can call it.
    private func makeOptions() -> quic_options {
        quic_options(
            owner: Unmanaged.passUnretained(self).toOpaque(),
            route: { QUICConnection.of($0).setRoute(Route($1), isAdded: $2) },
            admit: { QUICConnection.of($0).admit(isBrowser: $1) },
            receive: { QUICConnection.of($0).read(UnsafeRawBufferPointer(start: $2, count: $3), on: $1, isLast: $4) },
            certificate: endpoint.certificates[0].handle, idle_timeout: UInt64(limits.idleTimeout.nanoseconds),
            keep_alive: UInt64(limits.keepAlive.nanoseconds), heap_limit: limits.browserBuffers.libraryHeap,
            accepts_browsers: endpoint.acceptsBrowsers)
    }

    private static func of(_ owner: UnsafeMutableRawPointer) -> QUICConnection {
        Unmanaged<QUICConnection>.fromOpaque(owner).takeUnretainedValue()
    }

    /// Adds or removes a route, and returns false above `maxRoutes`. Peers choose some of the keys, so one connection
    /// must not replace or remove another's.
    private func setRoute(_ route: Route, isAdded: Bool) -> Bool {
        if isAdded, endpoint.routes[route] == nil {
            routes.append(route)
            endpoint.routes[route] = self
        } else if !isAdded, let index = routes.firstIndex(of: route) {
            routes.remove(at: index)
            endpoint.routes[route] = nil
        }
        return routes.count <= Self.maxRoutes
    }

    /// Returns whether to continue an inbound handshake. A refusal at this stage costs no signature, and fails the
    /// client's dial, so that it can fall back to TCP.
    private func admit(isBrowser: Bool) -> Bool {
        let now: NIODeadline = .now()
        let (opening, open): (ConnectionSlots.Pool, ConnectionSlots.Pool) =
            isBrowser ? (.openingBrowsers, .browsers) : (.openingNodes, .nodes)
        webTransport = isBrowser ? WebTransportParser() : nil
        // An unvalidated address may be forged, so it doesn't count against that address's limit yet.
        let isAdmitted: Bool =
            endpoint.slots.hasCapacity(in: open, for: remote.ip, now: now)
            && (pool == .unvalidated
                ? endpoint.slots.hasCapacity(in: opening, for: remote.ip, now: now) : move(to: opening, now: now))
        if !isAdmitted { endpoint.status.update { $0.statistics.refusedConnections += 1 } }
        return isAdmitted
    }

    /// Returns false after a protocol violation.
    private func read(_ bytes: UnsafeRawBufferPointer, on id: Int64, isLast: Bool) -> Bool {
        let event: WebTransportParser.Event?
        do {
            event = try webTransport?.read(bytes, on: id)
        } catch {
            return false
        }
        switch event ?? (id == stream ? .payload(offset: 0) : .consumed) {
        case .consumed: break
        case .requestCompleted: owesResponse = true
        case .payload(let offset):
            isStreamRequested = true
            input.append(UnsafeRawBufferPointer(rebasing: bytes[offset...]))
        }
        // The end of the CONNECT stream ends the WebTransport session.
        if isLast, id == stream || id == WebTransportParser.connectStream { input.end() }
        return true
    }
}
