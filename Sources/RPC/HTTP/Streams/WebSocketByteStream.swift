package import NIOCore
package import NIOWebSocket

/// Presents the server's end of a WebSocket as a plain byte stream. Message boundaries carry no meaning.
///
/// The next handler must detect a dead client, and must stop writing while the channel isn't writable.
package final class WebSocketByteStream: ChannelDuplexHandler {
    package typealias InboundIn = WebSocketFrame
    package typealias InboundOut = ByteBuffer
    package typealias OutboundIn = ByteBuffer
    package typealias OutboundOut = ByteBuffer

    private var messages: WebSocketMessages
    private var hasSentClose: Bool = false

    private init(maxMessageBytes: Int) { messages = WebSocketMessages(maxBytes: maxMessageBytes) }

    /// Appends the handlers to a connection whose upgrade is complete.
    package static func add(to channel: any Channel, maxMessageBytes: Int) throws {
        try channel.pipeline.syncOperations.addHandlers(
            ByteToMessageHandler(WebSocketFrameDecoder(maxFrameSize: maxMessageBytes)),
            WebSocketByteStream(maxMessageBytes: maxMessageBytes))
    }

    package func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        do throws(StreamEnd) {
            switch try messages.take(unwrapInboundIn(data)) {
            case .message(let bytes): context.fireChannelRead(wrapInboundOut(ByteBuffer(bytes: bytes)))
            // Pongs to a client that doesn't read would queue without limit.
            case .ping(let bytes): if context.channel.isWritable { send(.pong, bytes, context) }
            case .closed:
                send(.connectionClose, ByteBuffer(), context)
                context.close(promise: nil)
            case .pong, nil: break
            }
        } catch {
            context.fireErrorCaught(error)
        }
    }

    package func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        // A WebSocket can't be half open.
        if event as? ChannelEvent == .inputClosed { return context.close(promise: nil) }
        context.fireUserInboundEventTriggered(event)
    }

    package func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
        var frame: ByteBuffer = ByteBuffer()
        frame.writeFrame(.binary, unwrapOutboundIn(data).readableBytesView)
        context.write(wrapOutboundOut(frame), promise: promise)
    }

    package func close(context: ChannelHandlerContext, mode: CloseMode, promise: EventLoopPromise<Void>?) {
        if mode == .output { send(.connectionClose, ByteBuffer(), context) }
        context.close(mode: mode, promise: promise)
    }

    private func send(_ opcode: WebSocketOpcode, _ bytes: ByteBuffer, _ context: ChannelHandlerContext) {
        guard !hasSentClose else { return }
        hasSentClose = opcode == .connectionClose
        var frame: ByteBuffer = ByteBuffer()
        frame.writeFrame(opcode, bytes.readableBytesView)
        context.writeAndFlush(wrapOutboundOut(frame), promise: nil)
    }
}

@available(*, unavailable)
extension WebSocketByteStream: Sendable {}
