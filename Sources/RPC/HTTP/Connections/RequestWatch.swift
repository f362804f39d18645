import NIOCore
import NIOHTTP1
import StarlingSansIO

/// Keeps the `RequestProgress` of one connection, reports it to `OpenConnections`, and closes the connection at its
/// deadline.
///
/// It comes after the HTTP decoder in the pipeline. `ArrivalWatch`, before the decoder, reports bytes that aren't a
/// complete head yet.
final class RequestWatch: ChannelDuplexHandler, RemovableChannelHandler {
    typealias InboundIn = HTTPServerRequestPart
    typealias InboundOut = HTTPServerRequestPart
    typealias OutboundIn = HTTPServerResponsePart
    typealias OutboundOut = HTTPServerResponsePart

    private let loop: any EventLoop
    let connections: OpenConnections
    let id: ConnectionCrowd.ID
    private let channel: any Channel
    private var progress: RequestProgress
    private var timer: Scheduled<Void>?
    private var firesAt = Instant.distantFuture
    private var isClosed = false
    /// Whether the newest request allows interim responses (RFC 9110, section 15.2).
    private var takesInterim = false

    init(_ channel: any Channel, limits: RequestProgress.Limits, in connections: OpenConnections) {
        self.channel = channel
        self.connections = connections
        loop = channel.eventLoop
        let now = Self.now
        progress = RequestProgress(limits: limits, now: now)
        id = connections.enter(channel, now: now)
    }

    /// The current time on the event loops' monotonic clock.
    static var now: Instant { Instant(nanoseconds: Int64(clamping: NIODeadline.now().uptimeNanoseconds)) }

    func handlerAdded(context: ChannelHandlerContext) { setTimer() }

    func handlerRemoved(context: ChannelHandlerContext) {
        isClosed = true
        cancelTimer()
    }

    func channelInactive(context: ChannelHandlerContext) {
        isClosed = true
        cancelTimer()
        context.fireChannelInactive()
    }

    /// Records that bytes have arrived. Returns false if they should be discarded, because the connection is closing.
    fileprivate func bytesArrived() -> Bool {
        guard !progress.isClosing else { return false }
        follow { $0.bytesArrived(now: $1) }
        return true
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        switch unwrapInboundIn(data) {
        case .head(let head):
            takesInterim = head.version == .http1_1
            follow { $0.headArrived(now: $1) }
        case .body(let bytes): follow { $0.bodyArrived(bytes.readableBytes, now: $1) }
        case .end: follow { $0.requestEnded(now: $1) }
        }
        context.fireChannelRead(data)
    }

    /// Keeps reading while only one request is outstanding. NIO's pipelining handler would pause reading during each
    /// response, which costs two system calls and is only necessary once the client has sent more.
    func channelReadComplete(context: ChannelHandlerContext) {
        context.fireChannelReadComplete()
        if progress.hasOnlyOneRequest { context.read() }
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if event as? ChannelEvent == .inputClosed {
            progress.clientEnded(canBeAsked: takesInterim, now: Self.now)
            setTimer()
        }
        context.fireUserInboundEventTriggered(event)
    }

    /// Probes a half-closed client with `100 Continue`, to find out whether it still waits for the response.
    ///
    /// If it has disconnected, its host resets the connection. If it still reads, it ignores the interim response.
    private func askClient() {
        progress.clientAsked()
        guard takesInterim, let context = try? channel.pipeline.syncOperations.context(handler: self) else {
            return channel.close(promise: nil)
        }
        let interim = HTTPResponseHead(version: .http1_1, status: .continue)
        context.writeAndFlush(wrapOutboundOut(.head(interim)), promise: nil)
    }

    /// Tracks the response. `HTTPConnection` writes the `.end` part only after the socket has accepted the body.
    func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
        switch unwrapOutboundIn(data) {
        case .head(let head): if head.status.code >= 200 { follow { $0.responseBegan(now: $1) } }
        case .body(let body): follow { $0.responseBytes(body.readableBytes, now: $1) }
        case .end: follow { $0.responseEnded(now: $1) }
        }
        context.write(data, promise: promise)
    }

    func close(context: ChannelHandlerContext, mode: CloseMode, promise: EventLoopPromise<Void>?) {
        if mode == .output { follow { $0.serverEnded(now: $1) } }
        context.close(mode: mode, promise: promise)
    }

    private func follow(_ step: (inout RequestProgress, Instant) -> Void) {
        let (phase, held) = (progress.phase, progress.heldBytes)
        step(&progress, Self.now)
        guard progress.phase != phase || progress.heldBytes != held else { return }
        connections.update(id, progress.use)
        setTimer()
    }

    /// Reschedules the timer only if it would fire too late. A timer that fires early is set again, so most requests
    /// don't touch it.
    private func setTimer() {
        let deadline = progress.deadline
        guard !isClosed, deadline < firesAt else { return }
        timer?.cancel()
        firesAt = deadline
        timer = loop.assumeIsolated().scheduleTask(
            deadline: .uptimeNanoseconds(UInt64(max(0, deadline.nanoseconds)))
        ) { self.timerFired() }
    }

    private func timerFired() {
        cancelTimer()
        guard progress.deadline <= Self.now else { return setTimer() }
        if progress.phase == .answering { askClient() } else { channel.close(promise: nil) }
    }

    private func cancelTimer() {
        timer?.cancel()
        timer = nil
        firesAt = .distantFuture
    }
}

@available(*, unavailable)
extension RequestWatch: Sendable {}

/// Notifies a `RequestWatch` of incoming bytes before they are decoded, and discards them after the last response.
final class ArrivalWatch: ChannelInboundHandler, RemovableChannelHandler {
    typealias InboundIn = ByteBuffer
    typealias InboundOut = ByteBuffer

    private let watch: RequestWatch

    init(_ watch: RequestWatch) { self.watch = watch }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        if watch.bytesArrived() { context.fireChannelRead(data) }
    }
}

@available(*, unavailable)
extension ArrivalWatch: Sendable {}
