import Logging
import NIOCore
import NIOHTTP1
import StarlingPrimitives

/// The channel handler that serves a connection's HTTP requests, one at a time.
///
///     idle -> receiving -> answering -> responding -> idle, or ended after the last response
///          -> upgrading -> ended, and a WebSocket takes its place
///
/// It is the last handler in the pipeline. `HTTPServerPipelineHandler`, before it, holds back the next request until
/// the response's `.end` is written, which happens once the socket has accepted the body. This applies backpressure:
/// the server stops reading from a client that doesn't read.
final class HTTPConnection: ChannelInboundHandler, RemovableChannelHandler {
    typealias InboundIn = HTTPServerRequestPart
    typealias OutboundOut = HTTPServerResponsePart

    /// The user events that a stopping server sends to its connections.
    enum Stop {
        /// Answer the request that has arrived, and no other.
        case finish
        /// Cancel the running call.
        case cancel
    }

    private enum State {
        /// There is no request. Any remaining parts of a request that is already answered are discarded.
        case idle
        /// The body is arriving.
        case receiving(HTTPPlan.Answer)
        /// The response is being computed.
        case answering(Task<Void, Never>)
        /// The rest of a WebSocket upgrade request is arriving.
        case upgrading(HTTPRequestHead, HTTPPlan)
        /// The socket hasn't accepted the whole response.
        case responding
        /// The server has closed its side.
        case ended
    }

    private let service: HTTPService
    private let logger: Logger
    private let client: IPAddress
    private let executor: ServerLoop
    private var date: HTTPDate = HTTPDate()
    private var context: ChannelHandlerContext?
    private var state = State.idle
    private var body: [UInt8] = []
    /// Whether the connection closes after the current response.
    private var isLast = false
    private var version = HTTPVersion.http1_1
    private var method = HTTPMethod.GET

    init(_ channel: any Channel, _ service: HTTPService, _ logger: Logger) {
        (self.service, self.logger) = (service, logger)
        executor = ServerLoop(channel.eventLoop)
        let address = channel.remoteAddress?.ipAddress.flatMap { IPAddress($0) }
        client = ConnectionCrowd.group(address ?? .unspecified)
    }

    func handlerAdded(context: ChannelHandlerContext) { self.context = context }

    func handlerRemoved(context: ChannelHandlerContext) { self.context = nil }

    // MARK: Requests

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        switch (unwrapInboundIn(data), state) {
        case (.head(let head), .idle): begin(head, context)
        case (.body(let bytes), .receiving(let answer)):
            if body.count + bytes.readableBytes > service.maxBodyBytes {
                compute(answer, nil, context)
            } else {
                body += bytes.readableBytesView
            }
        case (.end, .receiving(let answer)): compute(answer, body, context)
        case (.end, .upgrading(let head, let plan)): upgrade(head, plan, context)
        case (.head, _), (.body, _), (.end, _): break
        }
    }

    private func begin(_ head: HTTPRequestHead, _ context: ChannelHandlerContext) {
        (version, method) = (head.version, head.method)
        guard head.hasFewNonASCIIBytes else {
            isLast = true
            let text: String = "the headers have more than 1024 non-ASCII bytes\n"
            return respondAtOnce(with: HTTPResponse(.badRequest, text: text), context)
        }
        // NIO's decoder stops decoding after a CONNECT or Upgrade request.
        if !head.isKeepAlive || head.method == .CONNECT || head.headers.contains(name: "Upgrade") { isLast = true }
        let plan: HTTPPlan = service.plan(HTTPRequest(head, from: client, to: context.localAddress))
        switch plan {
        case .respond(let response): respondAtOnce(with: response, context)
        case .upgrade, .handOver: state = .upgrading(head, plan)
        case .answerOnLoop(let answer):
            if let length = head.headers.first(name: "Content-Length").flatMap({ Int($0) }),
                length > service.maxBodyBytes
            {
                return compute(answer, nil, context)
            }
            state = .receiving(answer)
            if head.expectsContinue {
                let interim = HTTPResponseHead(version: .http1_1, status: .continue)
                context.writeAndFlush(wrapOutboundOut(.head(interim)), promise: nil)
            }
        }
    }

    /// Upgrades on a later tick of the event loop, because that removes the decoder that is calling this handler.
    private func upgrade(_ head: HTTPRequestHead, _ plan: HTTPPlan, _ context: ChannelHandlerContext) {
        state = .ended
        context.eventLoop.assumeIsolated().execute {
            guard let context = self.context else { return }
            WebSocketUpgrade.perform(head, context) { channel, watch in
                if case .handOver(let maxBytes, let owner) = plan {
                    try WebSocketUpgrade.handOver(channel, watch, maxMessageBytes: maxBytes, to: owner)
                } else if case .upgrade(let streams) = plan {
                    try WebSocketUpgrade.serve(channel, watch, for: self.client, streams)
                }
            }
        }
    }

    private func compute(_ answer: @escaping HTTPPlan.Answer, _ body: [UInt8]?, _ context: ChannelHandlerContext) {
        self.body = []
        let loop = context.eventLoop
        let connection = NIOLoopBound(self, eventLoop: loop)
        state = .answering(
            Task(executorPreference: executor) {
                let response = await answer(body)
                guard loop.inEventLoop else { return loop.execute { connection.value.computed(response) } }
                connection.value.computed(response)
            })
    }

    // MARK: Responses

    private func computed(_ response: HTTPResponse) {
        guard case .answering = state, let context else { return }
        write(response, context).whenSuccess { self.finish() }
    }

    /// Writes a response, and finishes it on a later tick of the event loop. Finishing delivers the next request, so
    /// thousands of pipelined requests would otherwise recurse.
    private func respondAtOnce(with response: HTTPResponse, _ context: ChannelHandlerContext) {
        let loop = context.eventLoop.assumeIsolated()
        write(response, context).whenSuccess { loop.execute { self.finish() } }
    }

    /// - Returns: a future that succeeds when the socket has accepted the response.
    private func write(_ response: HTTPResponse, _ context: ChannelHandlerContext) -> EventLoopFuture<Void>.Isolated {
        state = .responding
        var headers = response.headers
        headers.add(name: "Content-Length", value: String(response.body.readableBytes))
        headers.add(name: "Date", value: date.text(of: service.now()))
        if isLast {
            headers.add(name: "Connection", value: "close")
        } else if version == .http1_0 {
            headers.add(name: "Connection", value: "keep-alive")
        }
        let head = HTTPResponseHead(version: .http1_1, status: response.status, headers: headers)
        context.write(wrapOutboundOut(.head(head)), promise: nil)
        let body = method == .HEAD ? ByteBuffer() : response.body
        return context.writeAndFlush(wrapOutboundOut(.body(.byteBuffer(body)))).assumeIsolated()
    }

    private func finish() {
        guard case .responding = state, let context else { return }
        // Don't write `.end` for the last response: that would deliver whatever the client has pipelined after it.
        if isLast { return end() }
        state = .idle
        // This call synchronously delivers the next pipelined request, if there is one.
        context.writeAndFlush(wrapOutboundOut(.end(nil)), promise: nil)
    }

    // MARK: Closing

    /// Half-closes the connection. If the client is still sending, a full close would cause a TCP reset, and the client
    /// would lose the response.
    private func end() {
        cancel()
        state = .ended
        context?.close(mode: .output, promise: nil)
    }

    private func cancel() {
        if case .answering(let task) = state { task.cancel() }
    }

    func channelInactive(context: ChannelHandlerContext) {
        cancel()
        state = .ended
        context.fireChannelInactive()
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if event as? ChannelEvent == .inputClosed || event as? Stop == .finish {
            isLast = true
            switch state {
            case .idle, .receiving, .upgrading, .ended: context.close(promise: nil)
            case .answering, .responding: break
            }
        } else if event as? Stop == .cancel {
            cancel()
        }
        context.fireUserInboundEventTriggered(event)
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        switch error {
        // `HTTPServerProtocolErrorHandler` has already sent the error response.
        case is HTTPParserError: end()
        // This follows a parser error that is queued behind the previous response.
        case is ByteToMessageDecoderError: break
        case is IOError, is ChannelError: context.close(promise: nil)
        default:
            logger.error("a JSON-RPC connection failed: \(error)")
            context.close(promise: nil)
        }
    }
}

@available(*, unavailable)
extension HTTPConnection: Sendable {}

extension HTTPRequestHead {
    /// Whether the headers have at most 1,024 non-ASCII bytes.
    ///
    /// Swift needs quadratic time to compare strings with long runs of combining marks. Cookies are exempt, because
    /// they are never compared.
    fileprivate var hasFewNonASCIIBytes: Bool {
        var count: Int = 0
        for (name, value) in headers where value.utf8.count != value.utf16.count && name.lowercased() != "cookie" {
            count += value.utf8.count { $0 >= 0x80 }
        }
        return count <= 1024
    }

    /// Whether the client waits for an interim response before it sends the body (RFC 9110, section 10.1.1).
    fileprivate var expectsContinue: Bool {
        version == .http1_1 && headers["Expect"].contains { $0.lowercased() == "100-continue" }
    }
}
