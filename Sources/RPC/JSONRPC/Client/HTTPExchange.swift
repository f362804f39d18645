import NIOCore
import NIOHTTP1

/// Handles one request at a time on a connection.
///
/// Any failure closes the connection, so a late response is never mistaken for the response to the next request.
final class HTTPExchange: ChannelInboundHandler {
    typealias InboundIn = HTTPClientResponsePart

    private var waiting: EventLoopPromise<[UInt8]>?
    private var body: [UInt8] = []
    private var staysOpen = false

    /// Sends a request; the future has the body of the response.
    func send(
        _ head: HTTPRequestHead, _ bytes: [UInt8], on channel: any Channel, until deadline: NIODeadline
    ) -> EventLoopFuture<[UInt8]> {
        guard channel.isActive else { return channel.eventLoop.makeFailedFuture(HTTPClient.Failure.closed) }
        let promise = channel.eventLoop.makePromise(of: [UInt8].self)
        waiting = promise
        let timer = channel.eventLoop.scheduleTask(deadline: deadline) {
            channel.pipeline.fireErrorCaught(HTTPClient.Failure.timedOut)
        }
        channel.write(HTTPClientRequestPart.head(head), promise: nil)
        channel.write(HTTPClientRequestPart.body(.byteBuffer(ByteBuffer(bytes: bytes))), promise: nil)
        channel.writeAndFlush(HTTPClientRequestPart.end(nil), promise: nil)
        return promise.futureResult.always { _ in timer.cancel() }
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        switch unwrapInboundIn(data) {
        case .head(let head): staysOpen = head.isKeepAlive
        case .body(let bytes):
            guard body.count + bytes.readableBytes <= HTTPClient.maxResponseBytes else {
                return errorCaught(context: context, error: HTTPClient.Failure.tooLarge)
            }
            bytes.withUnsafeReadableBytes { body.append(contentsOf: $0) }
        case .end:
            let promise = waiting.take()
            if !staysOpen { context.close(promise: nil) }
            promise?.succeed(body)
            body = []
        }
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        waiting.take()?.fail(error)
        context.close(promise: nil)
    }

    func channelInactive(context: ChannelHandlerContext) { waiting.take()?.fail(HTTPClient.Failure.closed) }
}
