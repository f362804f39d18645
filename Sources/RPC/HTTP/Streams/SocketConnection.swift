import NIOCore

/// The codec of a Unix socket connection: it splits the input into JSON values, and writes each output as a line.
///
/// It comes before `CallStream` in the pipeline.
final class SocketConnection: ChannelDuplexHandler {
    typealias InboundIn = ByteBuffer
    typealias InboundOut = [UInt8]
    typealias OutboundIn = StreamOutput
    typealias OutboundOut = ByteBuffer

    /// How long the client has to close its side after the server.
    private static let closeGrace = TimeAmount.seconds(5)

    private var values: JSONSequence
    private let closingMessage: @Sendable (StreamEnd) -> [UInt8]?
    private let load: StreamLoad
    private var isClosing = false

    init(_ service: StreamService, _ load: StreamLoad) {
        values = JSONSequence(maxBytes: service.maxMessageBytes)
        closingMessage = service.closingMessage
        self.load = load
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard !isClosing else { return }
        values.append(unwrapInboundIn(data).readableBytesView)
        do throws(JSONSequence.Fault) {
            while let value = try values.next() { context.fireChannelRead(wrapInboundOut(value)) }
            load.arrivingBytes = values.heldBytes
            load.report()
        } catch {
            let reason: StreamEnd =
                switch error {
                case .noValue: .broken("parse error")
                case .tooLarge: .messageTooLarge(maxBytes: values.maxBytes)
                }
            context.fireErrorCaught(reason)
        }
    }

    func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
        switch unwrapOutboundIn(data) {
        case .response(let text): send(text, context, promise)
        case .notices(let notices):
            load.sentBytes += notices.lines.readableBytes
            context.write(wrapOutboundOut(notices.lines), promise: promise)
        case .end(let reason):
            if let text = closingMessage(reason) { send(text, context, nil) }
            isClosing = true
            context.flush()
            context.close(mode: .output, promise: promise)
            let loop = context.eventLoop.assumeIsolated()
            loop.scheduleTask(in: Self.closeGrace) { context.close(promise: nil) }
        }
    }

    private func send(_ text: [UInt8], _ context: ChannelHandlerContext, _ promise: EventLoopPromise<Void>?) {
        var line = ByteBuffer()
        line.reserveCapacity(text.count + 1)
        line.writeBytes(text)
        line.writeStaticString("\n")
        load.sentBytes += line.readableBytes
        context.write(wrapOutboundOut(line), promise: promise)
    }
}

@available(*, unavailable)
extension SocketConnection: Sendable {}
