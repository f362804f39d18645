import NIOCore
import NIOWebSocket

/// Converts between WebSocket frames and messages, and handles keepalive pings and the closing handshake (RFC 6455).
///
/// It comes after the frame decoder in the pipeline, and before `CallStream`.
final class WebSocketConnection: ChannelDuplexHandler {
    typealias InboundIn = WebSocketFrame
    typealias InboundOut = [UInt8]
    typealias OutboundIn = StreamOutput
    typealias OutboundOut = ByteBuffer

    /// A client that is silent for this interval is pinged. After a second silent interval it is disconnected.
    private static let silence = TimeAmount.seconds(30)
    /// How long the client has to close its side after the server.
    private static let closeGrace = TimeAmount.seconds(5)

    private var messages: WebSocketMessages
    private let load: StreamLoad
    private var timer: Scheduled<Void>?
    private var wasHeard = true
    private var isClosing = false

    init(maxMessageBytes: Int, _ load: StreamLoad) {
        messages = WebSocketMessages(maxBytes: maxMessageBytes)
        self.load = load
    }

    func handlerAdded(context: ChannelHandlerContext) { listen(context) }

    func handlerRemoved(context: ChannelHandlerContext) { timer?.cancel() }

    func channelInactive(context: ChannelHandlerContext) {
        timer?.cancel()
        context.fireChannelInactive()
    }

    // MARK: Keepalive

    /// Schedules the next check for silence. `isAsked` is true if a ping is outstanding.
    private func listen(_ context: ChannelHandlerContext, isAsked: Bool = false) {
        wasHeard = false
        schedule(context, in: Self.silence) { context in
            guard !self.wasHeard else { return self.listen(context) }
            guard !isAsked else { return context.close(promise: nil) }
            self.write(.ping, ByteBuffer(), context)
            self.listen(context, isAsked: true)
        }
    }

    private func schedule(
        _ context: ChannelHandlerContext, in time: TimeAmount, _ body: @escaping (ChannelHandlerContext) -> Void
    ) {
        timer?.cancel()
        timer = context.eventLoop.assumeIsolated().scheduleTask(in: time) { body(context) }
    }

    // MARK: From the client

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        wasHeard = true
        do throws(StreamEnd) {
            let event = try messages.take(unwrapInboundIn(data))
            load.arrivingBytes = messages.heldBytes
            switch event {
            case .message(let message): context.fireChannelRead(wrapInboundOut(message))
            case .ping(let bytes): if !isClosing { write(.pong, bytes, context) }
            case .closed(let reason): closed(reason, context)
            case .pong, nil: load.report()
            }
        } catch {
            context.fireErrorCaught(error)
        }
    }

    /// Handles a close frame. If the client initiates the close, its status code is echoed (RFC 6455, section 5.5.1).
    private func closed(_ reason: ByteBuffer, _ context: ChannelHandlerContext) {
        guard !isClosing else { return context.close(promise: nil) }
        close(with: reason.getSlice(at: reason.readerIndex, length: 2) ?? ByteBuffer(), context)
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        // A WebSocket can't be half open.
        if event as? ChannelEvent == .inputClosed { return context.close(promise: nil) }
        context.fireUserInboundEventTriggered(event)
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        switch error as? NIOWebSocketError {
        case .invalidFrameLength: context.fireErrorCaught(StreamEnd.messageTooLarge(maxBytes: messages.maxBytes))
        case .fragmentedControlFrame, .multiByteControlFrameLength:
            context.fireErrorCaught(StreamEnd.broken("a control frame is short and whole"))
        case nil: context.fireErrorCaught(error)
        }
    }

    // MARK: To the client

    func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
        guard !isClosing else {
            promise?.fail(ChannelError.outputClosed)
            return
        }
        switch unwrapOutboundIn(data) {
        case .response(let text):
            var frame = ByteBuffer()
            frame.writeFrame(.text, text)
            load.sentBytes += frame.readableBytes
            context.write(wrapOutboundOut(frame), promise: promise)
        case .notices(let notices):
            load.sentBytes += notices.frames.readableBytes
            context.write(wrapOutboundOut(notices.frames), promise: promise)
        case .end(let reason):
            var bytes = ByteBuffer()
            bytes.write(webSocketErrorCode: reason.code)
            // A control frame's payload has at most 125 bytes, of which the status code takes 2.
            bytes.writeBytes(reason.text.utf8.prefix(123))
            close(with: bytes, context)
            promise?.succeed()
        }
    }

    private func write(_ opcode: WebSocketOpcode, _ bytes: ByteBuffer, _ context: ChannelHandlerContext) {
        var frame = ByteBuffer()
        frame.writeFrame(opcode, bytes.readableBytesView)
        load.sentBytes += frame.readableBytes
        context.writeAndFlush(wrapOutboundOut(frame), promise: nil)
    }

    private func close(with reason: ByteBuffer, _ context: ChannelHandlerContext) {
        write(.connectionClose, reason, context)
        isClosing = true
        schedule(context, in: Self.closeGrace) { $0.close(promise: nil) }
        context.close(mode: .output, promise: nil)
    }
}

@available(*, unavailable)
extension WebSocketConnection: Sendable {}

extension StreamEnd {
    /// The close status code (RFC 6455, section 7.4.1).
    fileprivate var code: WebSocketErrorCode {
        switch self {
        case .stopping: .goingAway
        case .broken: .protocolError
        case .messageTooLarge: .messageTooLarge
        case .slowReader, .tokenExpired: .policyViolation
        case .missedNotifications: .unexpectedServerError
        }
    }
}

extension ByteBuffer {
    /// Appends a whole message as a server sends it, without a mask (RFC 6455, section 5.2).
    mutating func writeFrame(_ opcode: WebSocketOpcode, _ bytes: some Collection<UInt8>) {
        reserveCapacity(minimumWritableBytes: 10 + bytes.count)
        writeInteger(0x80 | UInt8(webSocketOpcode: opcode))
        switch bytes.count {
        case ...125: writeInteger(UInt8(bytes.count))
        case ...0xffff:
            writeInteger(UInt8(126))
            writeInteger(UInt16(bytes.count))
        default:
            writeInteger(UInt8(127))
            writeInteger(UInt64(bytes.count))
        }
        writeBytes(bytes)
    }
}
