import NIOCore
import StarlingFaults
import StarlingPrimitives
import StarlingSansIO

/// Delays the bytes between a dialed socket and its handler according to the link's faults, if it has any.
///
/// It is `@unchecked Sendable`: its mutable state is confined to the channel's event loop.
final class FaultyLink: ChannelDuplexHandler, NIOScheduledCallbackHandler, @unchecked Sendable {
    typealias InboundIn = ByteBuffer
    typealias InboundOut = ByteBuffer
    typealias OutboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    /// Signals the next handler to pause or resume writing. The channel's writability ignores the bytes held here.
    struct Backlog {
        let isFull: Bool
    }

    private let board: FaultBoard
    private let remote: Endpoint
    private let clock = NodeClock()
    private var context: ChannelHandlerContext?
    private var timer = DeadlineTimer()
    private var outbound = FaultyStream<(bytes: ByteBuffer, written: EventLoopPromise<Void>?)>(random: .system())
    /// Nil is the end of the stream.
    private var inbound = FaultyStream<ByteBuffer?>(random: .system())
    private var isFull = false
    private var isReadWanted = false
    private var isDelivering = false

    private init(_ board: FaultBoard, to remote: Endpoint) { (self.board, self.remote) = (board, remote) }

    /// Adds the handler to a channel that has delivered no bytes yet, on its event loop.
    static func add(to channel: any Channel, _ board: FaultBoard, remote: Endpoint) throws {
        // The peer's FIN must not overtake its bytes.
        try channel.syncOptions?.setOption(.allowRemoteHalfClosure, value: true)
        try channel.pipeline.syncOperations.addHandler(FaultyLink(board, to: remote))
    }

    func handlerAdded(context: ChannelHandlerContext) {
        self.context = context
        board.observe(for: self) { [loop = context.eventLoop] in loop.execute { self.linkChanged() } }
        linkChanged()
    }

    func handlerRemoved(context: ChannelHandlerContext) {
        self.context = nil
        board.observe(for: self, nil)
        timer.cancel()
        for piece in outbound.takeRest() { piece.written?.fail(ChannelError.ioOnClosedChannel) }
    }

    private func linkChanged() {
        guard let context else { return }
        let (link, now) = (board.link(to: remote), clock.now(on: context.eventLoop))
        outbound.set(link.outbound, back: link.inbound, now: now)
        inbound.set(link.inbound, back: link.outbound, now: now)
        deliver()
    }

    // MARK: Dialing

    func connect(context: ChannelHandlerContext, to address: SocketAddress, promise: EventLoopPromise<Void>?) {
        sendSYN(to: address, timeout: .seconds(1), promise)
    }

    /// A lost SYN is sent again after one second, then after two, four and so on (RFC 6298), until the dialer gives up.
    private func sendSYN(to address: SocketAddress, timeout: TimeAmount, _ promise: EventLoopPromise<Void>?) {
        guard let context else { return promise?.fail(ChannelError.ioOnClosedChannel) ?? () }
        let link = board.link(to: remote)
        let both = link.outbound.adding(link.inbound)
        guard both != .sound else { return context.connect(to: address, promise: promise) }
        let isLost = both.isCut || Double.random(in: 0..<1) < both.loss
        context.eventLoop.scheduleTask(in: isLost ? timeout : TimeAmount(.seconds(both.delay))) {
            guard !isLost, let context = self.context else {
                return self.sendSYN(to: address, timeout: timeout * 2, promise)
            }
            context.connect(to: address, promise: promise)
        }
    }

    // MARK: Bytes

    func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
        guard !outbound.isClear else { return context.write(data, promise: promise) }
        var rest = unwrapOutboundIn(data)
        let now = clock.now(on: context.eventLoop)
        while rest.readableBytes > outbound.pieceBytes, let piece = rest.readSlice(length: outbound.pieceBytes) {
            outbound.append((piece, nil), bytes: piece.readableBytes, now: now)
        }
        outbound.append((rest, promise), bytes: rest.readableBytes, now: now)
        updateTimerAndBacklog(context)
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard !inbound.isClear else { return context.fireChannelRead(data) }
        var rest = unwrapInboundIn(data)
        let now = clock.now(on: context.eventLoop)
        while rest.readableBytes > 0, let piece = rest.readSlice(length: min(rest.readableBytes, inbound.pieceBytes)) {
            // A slice would keep the socket's whole buffer.
            inbound.append(ByteBuffer(bytes: piece.readableBytesView), bytes: piece.readableBytes, now: now)
        }
        updateTimerAndBacklog(context)
    }

    func read(context: ChannelHandlerContext) {
        isReadWanted = inbound.isFull
        if !isReadWanted { context.read() }
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        guard event as? ChannelEvent == .inputClosed else { return context.fireUserInboundEventTriggered(event) }
        inbound.append(nil, bytes: 0, now: clock.now(on: context.eventLoop))
        deliver()
    }

    /// The peer has reset the connection. What it sent before would have arrived first.
    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        if inbound.deadline != nil {
            for case let piece? in inbound.takeRest() { context.fireChannelRead(wrapInboundOut(piece)) }
        }
        context.fireErrorCaught(error)
    }

    func handleScheduledCallback(eventLoop: some EventLoop) {
        timer.fired()
        deliver()
    }

    /// Forwards the bytes whose delay has elapsed.
    private func deliver() {
        guard let context, context.channel.isActive, !isDelivering else { return }
        isDelivering = true
        defer { isDelivering = false }
        let now = clock.now(on: context.eventLoop)
        while let piece = outbound.next(now: now) {
            context.write(wrapOutboundOut(piece.bytes), promise: piece.written)
        }
        context.flush()
        var hasEnded = false
        while let piece = inbound.next(now: now) {
            if let piece { context.fireChannelRead(wrapInboundOut(piece)) } else { hasEnded = true }
        }
        context.fireChannelReadComplete()
        guard !hasEnded else { return context.close(promise: nil) }
        if isReadWanted { read(context: context) }
        updateTimerAndBacklog(context)
    }

    private func updateTimerAndBacklog(_ context: ChannelHandlerContext) {
        let deadline = [outbound.deadline, inbound.deadline].compactMap(\.self).min()
        timer.set(deadline, on: context.eventLoop, clock: clock, calling: self)
        guard isFull != outbound.isFull else { return }
        isFull.toggle()
        context.fireUserInboundEventTriggered(Backlog(isFull: isFull))
    }
}
