import CQUIC
import Logging
import NIOCore
import StarlingPrimitives
import StarlingRuntime
import StarlingSansIO

/// Routes the socket's packets to connections by connection ID, and accepts and dials connections.
///
/// It is `@unchecked Sendable`: all variables are only used on the context's event loop.
final class QUICEndpoint: ChannelInboundHandler, @unchecked Sendable {
    typealias InboundIn = AddressedEnvelope<ByteBuffer>

    let socket: QUICSocket
    let context: TransportContext
    let acceptsBrowsers: Bool
    let limits: QUICLimits
    let status: SharedStatus
    var slots: ConnectionSlots
    var routes: [Route: QUICConnection] = [:]
    /// The certificate that is served, followed by the next one if that is announced already.
    private(set) var certificates: [Certificate]

    private let certificateSchedule: CertificateSchedule
    private var epochs: ClosedRange<Int64>
    private let boundAddress: quic_address
    private var connections: [ObjectIdentifier: QUICConnection] = [:]
    /// The connections that have input or output to process.
    private var pending: [QUICConnection] = []
    private var willProcess: Bool = false
    private var resetRate: TokenBucket
    private let systemTime: @Sendable () -> Int64
    private var rotation: RepeatedTask?
    /// Set while stopping; succeeds when the last connection has ended.
    private var drained: EventLoopPromise<Void>?

    init(
        _ socket: QUICSocket, context: TransportContext, acceptsBrowsers: Bool, limits: QUICLimits,
        status: SharedStatus, secret: Hash32, systemTime: @escaping @Sendable () -> Int64
    ) throws(QUICError) {
        (self.socket, self.context, self.acceptsBrowsers) = (socket, context, acceptsBrowsers)
        (self.limits, self.status) = (limits, status)
        self.systemTime = systemTime
        boundAddress = quic_address(SocketAddress(socket.local))
        slots = ConnectionSlots(limits)
        resetRate = TokenBucket(perSecond: limits.resetsPerSecond)
        certificateSchedule = CertificateSchedule(secret: secret, limits: limits)
        epochs = certificateSchedule.announcedEpochs(at: systemTime())
        certificates = try epochs.map(certificateSchedule.certificate)
    }

    // MARK: For the transport

    func start() throws {
        try socket.channel.pipeline.syncOperations.addHandler(self)
        try socket.channel.syncOptions?.setOption(.autoRead, value: true)
        announce()
        // The system clock can jump, so it is polled.
        let interval: TimeAmount = min(.minutes(1), .nanoseconds(limits.certificateOverlap.nanoseconds / 8))
        rotation = context.eventLoop.scheduleRepeatedTask(initialDelay: interval, delay: interval) { _ in self.rotate()
        }
    }

    /// Returns nil if the socket can't send to the address.
    func dial(_ remote: Endpoint, certificateHashes: [UInt8]) -> EventLoopFuture<TransportStream>? {
        context.eventLoop.assertInEventLoop()
        guard drained == nil, let path = socket.path(to: remote) else { return nil }
        let promise: EventLoopPromise<TransportStream> = context.eventLoop.makePromise()
        let connection: QUICConnection = QUICConnection(self, remote: remote)
        add(connection)
        connection.dial(path, certificateHashes: certificateHashes, promise: promise)
        return promise.futureResult
    }

    /// Gives closed streams a moment to deliver their last bytes, then closes all connections and the socket.
    func stop() -> EventLoopFuture<Void> {
        rotation?.cancel()
        rotation = nil
        let promise: EventLoopPromise<Void> = context.eventLoop.makePromise()
        drained = promise
        if connections.isEmpty { promise.succeed() }
        for connection in connections.values { connection.stop() }
        return promise.futureResult.flatMap { self.socket.close() }
    }

    // MARK: For connections

    /// Processes a connection after the current batch of reads or task, so that its output shares packets.
    func schedule(_ connection: QUICConnection) {
        pending.append(connection)
        guard !willProcess else { return }
        willProcess = true
        context.eventLoop.execute { self.processPending() }
    }

    func remove(_ connection: QUICConnection) {
        connections[ObjectIdentifier(connection)] = nil
        status.update { $0.statistics.openConnections -= 1 }
        if connections.isEmpty { drained?.succeed() }
    }

    private func add(_ connection: QUICConnection) {
        connections[ObjectIdentifier(connection)] = connection
        status.update { $0.statistics.openConnections += 1 }
    }

    private func processPending() {
        willProcess = false
        let batch: [QUICConnection] = pending
        pending = []
        for connection in batch { connection.process() }
    }

    // MARK: From the socket

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        let envelope: AddressedEnvelope<ByteBuffer> = unwrapInboundIn(data)
        let local: quic_address =
            envelope.metadata?.packetInfo.map { quic_address($0.destinationAddress) } ?? boundAddress
        let path: quic_path = quic_path(local: local, remote: quic_address(envelope.remoteAddress))
        let now: NIODeadline = .now()
        // `channelReadComplete` will process the pending connections, so `schedule` needn't submit a task.
        willProcess = true
        envelope.data.withUnsafeReadableBytes { bytes in
            guard let start = bytes.baseAddress else { return }
            let segment: Int = max(1, envelope.metadata?.segmentSize.flatMap { $0 > 0 ? $0 : nil } ?? bytes.count)
            for offset in stride(from: 0, to: bytes.count, by: segment) {
                var packet: quic_packet = quic_packet(
                    bytes: start + offset, length: min(segment, bytes.count - offset), path: path)
                if !route(&packet, now: now) { status.update { $0.statistics.droppedDatagrams += 1 } }
            }
        }
    }

    func channelReadComplete(context: ChannelHandlerContext) { processPending() }

    /// An unconnected UDP socket reports only transient errors, such as a lack of memory.
    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        self.context.logger.debug("reading the QUIC socket failed", metadata: ["error": "\(error)"])
        processPending()
    }

    /// Returns false if the packet was dropped.
    private func route(_ packet: inout quic_packet, now: NIODeadline) -> Bool {
        var key: quic_route = quic_route()
        let header: quic_header = quic_packet_header(&packet, &key)
        switch header {
        case .QUIC_HEADER_INVALID: return false
        case .QUIC_HEADER_OTHER_VERSION:
            if resetRate.take(now: Instant(uptime: now)) { quic_send_versions(socket.handle, &packet) }
            return false
        case .QUIC_HEADER_LONG:
            guard let connection = routes[Route(key)] else { return accept(&packet, now: now) }
            connection.receive(&packet, now: now)
        case .QUIC_HEADER_SHORT:
            guard let connection = routes[Route(key)] ?? routes[Route(quic_packet_reset_route(&packet))] else {
                if resetRate.take(now: Instant(uptime: now)) { quic_send_reset(socket.handle, &packet) }
                return false
            }
            connection.receive(&packet, now: now)
        }
        return true
    }

    private func accept(_ packet: inout quic_packet, now: NIODeadline) -> Bool {
        let initial: quic_initial = quic_packet_initial(socket.handle, &packet, now.uptimeNanoseconds)
        guard initial != .QUIC_INITIAL_INVALID, drained == nil, let remote = Endpoint(packet.path.remote) else {
            return false
        }
        let pool: ConnectionSlots.Pool = initial == .QUIC_INITIAL_VALIDATED ? .unidentified : .unvalidated
        guard slots.take(pool, for: remote.ip, now: now) else {
            // A client that has answered a Retry can't get another. It retransmits its packet, and may find a slot then.
            if pool == .unvalidated { sendRetry(&packet, now: now) }
            return pool == .unvalidated
        }
        let connection: QUICConnection = QUICConnection(self, remote: remote)
        add(connection)
        connection.accept(&packet, in: pool, now: now)
        return true
    }

    func sendRetry(_ packet: inout quic_packet, now: NIODeadline) {
        status.update { $0.statistics.retriesSent += 1 }
        quic_send_retry(socket.handle, &packet, now.uptimeNanoseconds)
    }

    // MARK: Certificates

    private func rotate() {
        let due: ClosedRange<Int64> = certificateSchedule.announcedEpochs(at: systemTime())
        guard due != epochs else { return }
        do {
            (certificates, epochs) = (try due.map(certificateSchedule.certificate), due)
            announce()
        } catch {
            context.logger.debug("rotating the QUIC certificate failed; retrying", metadata: ["error": "\(error)"])
        }
    }

    private func announce() {
        let hashes: [Hash32] = certificates.map(\.hash)
        status.update { ($0.port, $0.certificateHashes) = (socket.local.port, hashes) }
        context.advertise(RecordEntries(port: socket.local.port, certificateHashes: hashes).encoded)
    }
}

/// A connection ID or a stateless reset token.
struct Route: Hashable {
    private let words: SIMD3<UInt64>

    init(_ route: quic_route) { words = SIMD3(route.first, route.second, route.third) }
}
