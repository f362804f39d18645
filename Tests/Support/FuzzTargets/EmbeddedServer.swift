import Logging
import NIOCore
import NIOEmbedded
import NIOHTTP1
import StarlingHTTP
import StarlingSansIO

/// One connection with the HTTP server's own pipeline, on an embedded event loop.
///
/// An embedded loop has one thread, so nothing may start a task: each request is answered as soon as its head arrives, and
/// WebSocket messages stay queued.
final class EmbeddedServer {
    struct Request: Equatable {
        var head: HTTPRequestHead
        var body: [UInt8] = []
        var isComplete = false
    }

    /// Records what the decoder passes on.
    private final class Recorder: ChannelInboundHandler {
        typealias InboundIn = HTTPServerRequestPart

        var requests: [Request] = []

        func channelRead(context: ChannelHandlerContext, data: NIOAny) {
            switch unwrapInboundIn(data) {
            case .head(let head): requests.append(Request(head: head))
            case .body(let bytes): requests[requests.count - 1].body += bytes.readableBytesView
            case .end: requests[requests.count - 1].isComplete = true
            }
            context.fireChannelRead(data)
        }
    }

    /// Fails writes after a close, as a socket does. An embedded channel accepts them.
    private final class ClosingOutput: ChannelOutboundHandler {
        typealias OutboundIn = NIOAny

        private var isClosed = false

        func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
            if isClosed { promise?.fail(ChannelError.outputClosed) } else { context.write(data, promise: promise) }
        }

        func close(context: ChannelHandlerContext, mode: CloseMode, promise: EventLoopPromise<Void>?) {
            isClosed = true
            context.close(mode: mode, promise: promise)
        }
    }

    private struct NoSubscriptions: SubscriptionSource {
        func begin(_ ids: [String], _ subscriber: Subscriber) {}
        func leave(_ member: UInt64) {}
    }

    private let channel = EmbeddedChannel()
    private let recorder = Recorder()
    /// Everything that the server has sent.
    private(set) var output: [UInt8] = []

    var requests: [Request] { recorder.requests }

    /// - Parameter maxMessageBytes: the limit of a WebSocket; nil refuses upgrades, and records the requests instead.
    init(maxMessageBytes: Int? = nil) throws(BrokenProperty) {
        let streams = maxMessageBytes.map {
            StreamService(
                maxMessageBytes: $0, readTimeout: .seconds(10), maxBacklogBytes: 1 << 20,
                subscriptions: NoSubscriptions(), closingMessage: { _ in nil }, answer: { _, _, _ in nil })
        }
        let service = HTTPService(
            maxBodyBytes: 1 << 20, now: { Instant(nanoseconds: 0) },
            plan: { Self.plan($0, streams) })
        let limits = HTTPListener.Limits(maxConnections: 2, maxHeldBytes: 1 << 24, progress: .init())
        let connections = OpenConnections(maxConnections: 2, maxHeldBytes: limits.maxHeldBytes) {}
        let logger = Logger(label: "fuzz") { _ in SwiftLogNoOpLogHandler() }
        do {
            try HTTPListener.addHandlers(to: channel, service, limits, connections, logger)
            let pipeline = channel.pipeline.syncOperations
            try pipeline.addHandler(ClosingOutput(), position: .first)
            if streams == nil {
                let queue = try pipeline.handler(type: HTTPServerPipelineHandler.self)
                try pipeline.addHandler(recorder, position: .after(queue))
            }
            try channel.connect(to: SocketAddress(ipAddress: "127.0.0.1", port: 1)).wait()
        } catch {
            throw BrokenProperty("the pipeline can't be built: \(error)")
        }
        // The server starts no call for a client that doesn't read.
        channel.isWritable = false
    }

    /// Runs every parser that the real routes run on a request's head.
    private static func plan(_ request: HTTPRequest, _ streams: StreamService?) -> HTTPPlan {
        let origins = CrossOrigin(allowedOrigins: ["https://example.org"])
        if let refusal = HostCheck(["localhost"]).refusal(of: request) { return .respond(refusal) }
        if WebSocketUpgrade.isWanted(by: request) {
            if let refusal = origins.refusal(of: request) ?? WebSocketUpgrade.refusal(of: request) {
                return .respond(refusal)
            }
            if let streams { return .upgrade(streams) }
        }
        let text = "\(request.path.utf8.count) \(request.parameters.count) \(request.isJSON)"
        return .respond(HTTPResponse(.ok, text: text).adding(origins.headers(for: request)))
    }

    func receive(_ bytes: some Collection<UInt8>) {
        guard channel.isActive else { return }
        _ = try? channel.writeInbound(ByteBuffer(bytes: bytes))
        channel.embeddedEventLoop.run()
        while let sent = try? channel.readOutbound(as: ByteBuffer.self) { output += sent.readableBytesView }
    }

    func close() { _ = try? channel.finish() }
}
