import NIOCore
import NIOHTTP1
import NIOWebSocket
import StarlingPrimitives

/// Upgrades an HTTP connection to a WebSocket (RFC 6455, section 4.2).
package enum WebSocketUpgrade {
    /// Whether a request asks for a WebSocket upgrade.
    package static func isWanted(by request: HTTPRequest) -> Bool {
        request.method == .GET && request.has("websocket", in: "Upgrade")
    }

    /// Returns the response that rejects an invalid handshake; nil if it is valid.
    package static func refusal(of request: HTTPRequest) -> HTTPResponse? {
        guard request["Sec-WebSocket-Version"] == "13" else {
            return HTTPResponse(.upgradeRequired, text: "the WebSocket version must be 13\n")
                .adding(["Sec-WebSocket-Version": "13"])
        }
        guard request.has("upgrade", in: "Connection"), request["Sec-WebSocket-Key"]?.utf8.count == 24 else {
            return HTTPResponse(.badRequest, text: "invalid WebSocket handshake\n")
        }
        return nil
    }

    /// Sends the handshake response, and removes the HTTP handlers. Call it when the whole request has arrived.
    ///
    /// - Parameter begin: adds the WebSocket handlers.
    static func perform(
        _ head: HTTPRequestHead, _ context: ChannelHandlerContext,
        begin: @escaping (any Channel, RequestWatch) throws -> Void
    ) {
        let channel = context.channel
        let handshake = NIOWebSocketServerUpgrader(
            shouldUpgrade: { channel, _ in channel.eventLoop.makeSucceededFuture([:]) },
            upgradePipelineHandler: { channel, _ in channel.eventLoop.makeSucceededVoidFuture() })
        handshake.buildUpgradeResponse(channel: channel, upgradeRequest: head, initialResponseHeaders: [:])
            .assumeIsolated().whenComplete { result in
                guard let headers = try? result.get(), let watch = try? handler(RequestWatch.self, channel) else {
                    return channel.close(promise: nil)
                }
                let response = HTTPResponseHead(version: .http1_1, status: .switchingProtocols, headers: headers)
                // Don't flush until the new handlers are in place: the client may send frames once it has this
                // response.
                context.write(HTTPConnection.wrapOutboundOut(.head(response)), promise: nil)
                do {
                    try removeHTTP(from: channel).assumeIsolated().whenSuccess {
                        do { try begin(channel, watch) } catch { return channel.close(promise: nil) }
                        channel.flush()
                        // The HTTP handlers had paused reading.
                        channel.read()
                    }
                } catch {
                    channel.close(promise: nil)
                }
            }
    }

    /// Adds the handlers for calls and subscriptions.
    static func serve(_ channel: any Channel, _ watch: RequestWatch, for client: IPAddress, _ service: StreamService)
        throws
    {
        let load: StreamLoad = StreamLoad(channel, watch.id, in: watch.connections)
        let pipeline = channel.pipeline.syncOperations
        try pipeline.addHandler(ArrivalCount(load))
        let decoder = WebSocketFrameDecoder(maxFrameSize: min(service.maxMessageBytes, Int(UInt32.max)))
        try pipeline.addHandler(ByteToMessageHandler(decoder))
        try pipeline.addHandler(WebSocketConnection(maxMessageBytes: service.maxMessageBytes, load))
        try pipeline.addHandler(CallStream(service, for: client, load))
    }

    /// Adds the handlers for a byte stream. The server then no longer counts or closes the connection.
    static func handOver(
        _ channel: any Channel, _ watch: RequestWatch, maxMessageBytes: Int, to owner: (any Channel) -> Void
    ) throws {
        try WebSocketByteStream.add(to: channel, maxMessageBytes: maxMessageBytes)
        watch.connections.leave(watch.id)
        owner(channel)
    }

    private static func handler<Handler: ChannelHandler>(
        _ type: Handler.Type, _ channel: any Channel
    ) throws -> Handler {
        try channel.pipeline.syncOperations.handler(type: type)
    }

    /// Removes the HTTP handlers. The future completes when the decoder is gone, which takes a tick of the event loop.
    private static func removeHTTP(from channel: any Channel) throws -> EventLoopFuture<Void> {
        let handlers: [any RemovableChannelHandler] = [
            try handler(HTTPConnection.self, channel), try handler(HTTPServerProtocolErrorHandler.self, channel),
            try handler(NIOHTTPResponseHeadersValidator.self, channel),
            try handler(HTTPServerPipelineHandler.self, channel), try handler(RequestWatch.self, channel),
            try handler(ArrivalWatch.self, channel), try handler(HTTPResponseEncoder.self, channel),
        ]
        for handler in handlers { channel.pipeline.syncOperations.removeHandler(handler, promise: nil) }
        return channel.pipeline.syncOperations.removeHandler(
            try handler(ByteToMessageHandler<HTTPRequestDecoder>.self, channel))
    }
}

extension HTTPRequest {
    /// Whether a comma-separated header contains `word`, ignoring case.
    fileprivate func has(_ word: String, in header: String) -> Bool {
        let words = self[header]?.split(separator: ",") ?? []
        return words.contains { $0.filter { $0 != " " && $0 != "\t" }.lowercased() == word }
    }
}

/// Counts incoming bytes in `StreamLoad`, including those of a frame that the decoder is still buffering.
private final class ArrivalCount: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer
    typealias InboundOut = ByteBuffer

    private let load: StreamLoad

    init(_ load: StreamLoad) { self.load = load }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        load.arrivingBytes += unwrapInboundIn(data).readableBytes
        context.fireChannelRead(data)
        load.report()
    }
}

@available(*, unavailable)
extension ArrivalCount: Sendable {}
