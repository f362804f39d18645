import NIOCore
import NIOHTTP1

/// Adapts `HTTPExchange` to a node's IPC socket, where a request is a bare body and a response is one line.
final class IPCCodec: ChannelDuplexHandler {
    typealias InboundIn = ByteBuffer
    typealias InboundOut = HTTPClientResponsePart
    typealias OutboundIn = HTTPClientRequestPart
    typealias OutboundOut = IOData

    func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
        guard case .body(let bytes) = unwrapOutboundIn(data) else { return promise?.succeed() ?? () }
        context.fireChannelRead(wrapInboundOut(.head(HTTPResponseHead(version: .http1_1, status: .ok))))
        context.write(wrapOutboundOut(bytes), promise: promise)
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        let bytes = unwrapInboundIn(data)
        context.fireChannelRead(wrapInboundOut(.body(bytes)))
        if bytes.readableBytesView.last == UInt8(ascii: "\n") { context.fireChannelRead(wrapInboundOut(.end(nil))) }
    }
}
