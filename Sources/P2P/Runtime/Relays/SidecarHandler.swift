import NIOCore
import StarlingCapabilityPlugins
import StarlingDevP2P

/// One external plugin's connection to a capability's Unix socket, on the home loop.
///
/// It is `@unchecked Sendable`: its mutable state is confined to the home loop.
final class SidecarHandler: ChannelInboundHandler, @unchecked Sendable {
    typealias InboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    private(set) var session: SidecarSession
    private let socket: SidecarSocket
    private var context: ChannelHandlerContext?
    private var isWriteScheduled = false
    private var timeoutTask: Scheduled<Void>?

    /// The time limit for a plugin to attach, and to receive its last frame.
    private static let timeout = TimeAmount.seconds(5)

    init(_ session: SidecarSession, socket: SidecarSocket) {
        self.session = session
        self.socket = socket
    }

    /// Sends an event of the relay, together with others at the end of this iteration of the loop.
    func relay(_ event: RelayEvent<RawMessage>) {
        session.relay(event)
        scheduleWrite()
    }

    func relayLoss(of count: UInt64) {
        session.relayLoss(of: count)
        scheduleWrite()
    }

    private func scheduleWrite() {
        guard !isWriteScheduled, let context else { return }
        isWriteScheduled = true
        context.eventLoop.execute { self.write() }
    }

    func close() { context?.close(promise: nil) }

    func channelActive(context: ChannelHandlerContext) {
        self.context = context
        timeoutTask = context.eventLoop.scheduleTask(in: Self.timeout) {
            if self.session.attachment == nil { self.close() }
        }
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        let buffer = unwrapInboundIn(data)
        let outcome = session.receive(Array(buffer.readableBytesView)[...])
        if outcome.wantsAttachment {
            guard let number = socket.attach(self), let command = session.grant(number) else {
                session.refuse(.alreadyAttached)
                return write()
            }
            socket.perform(command)
        }
        for command in outcome.commands { socket.perform(command) }
        write()
    }

    func channelWritabilityChanged(context: ChannelHandlerContext) { write() }

    func channelInactive(context: ChannelHandlerContext) {
        timeoutTask?.cancel()
        if let number = session.attachment { socket.perform(.detach(number)) }
        socket.detach(self)
        socket.closed(self)
        self.context = nil
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) { context.close(promise: nil) }

    /// Writes while the socket is writable; the rest waits in the session, whose size is bounded.
    private func write() {
        isWriteScheduled = false
        guard let context else { return }
        while context.channel.isWritable, session.hasBytes {
            let buffer = context.channel.allocator.buffer(bytes: session.takeBytes())
            context.write(wrapOutboundOut(buffer), promise: nil)
        }
        context.flush()
        if session.hasEnded, !session.hasBytes { end(context) }
    }

    /// Closes the connection after its last frame was sent.
    private func end(_ context: ChannelHandlerContext) {
        socket.detach(self)
        let written = context.eventLoop.makePromise(of: Void.self)
        written.futureResult.whenComplete { _ in self.close() }
        context.writeAndFlush(wrapOutboundOut(ByteBuffer()), promise: written)
        timeoutTask?.cancel()
        timeoutTask = context.eventLoop.scheduleTask(in: Self.timeout) { self.close() }
    }
}
