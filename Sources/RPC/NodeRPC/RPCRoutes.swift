import Logging
import NIOHTTP1
import StarlingEngineAPI
import StarlingEthRPC
import StarlingHTTP
import StarlingJSONRPC
import StarlingMonitoring
import StarlingPrimitives
import StarlingSansIO

/// The HTTP routes of the RPC server.
final class RPCRoutes: Sendable {
    private let dispatcher: Dispatcher
    /// For clients with a read-only token.
    private let reader: Dispatcher
    /// Signs the clients' `AccessToken`s; nil if they need none.
    private let accessSecret: EngineSecret?
    private let options: RPCOptions
    private let tokens: TokenCheck?
    private let refusedTokens: RefusedTokens
    private let hosts: HostCheck
    private let origins: CrossOrigin
    private let monitoring: MonitoringRoutes

    init(
        _ dispatcher: Dispatcher, _ options: RPCOptions, secret: EngineSecret?, accessSecret: EngineSecret?,
        logger: Logger
    ) {
        reader = dispatcher.readOnly
        self.dispatcher = options.isReadOnly ? reader : dispatcher
        self.options = options
        self.accessSecret = accessSecret
        let context = dispatcher.context
        tokens = secret.map { TokenCheck(secret: $0, clients: context.node.clients, now: context.now) }
        refusedTokens = RefusedTokens(context.node.clients, logger: logger)
        hosts = HostCheck(options.allowedHosts)
        origins = CrossOrigin(allowedOrigins: options.allowedOrigins, allowsTokens: accessSecret != nil)
        monitoring = MonitoringRoutes(
            node: context.node, threads: context.workers[.monitoring], now: context.now,
            hasMetrics: options.servesMetrics)
    }

    func plan(for request: HTTPRequest) -> HTTPPlan {
        if let refusal = tokens?.refusal(of: request) ?? hosts.refusal(of: request) { return .respond(refusal) }
        let headers = origins.headers(for: request)
        let plan: HTTPPlan = request.method == .OPTIONS ? .respond(HTTPResponse(.noContent)) : authorize(request)
        switch plan {
        case .respond(let response): return .respond(response.adding(headers))
        case .answerOnLoop(let answer):
            return .answerOnLoop { await answer($0).adding(headers) }
        case .upgrade, .handOver: return plan
        }
    }

    /// Only the dashboard's static files need no token.
    private func authorize(_ request: HTTPRequest) -> HTTPPlan {
        if let file = PageFiles.response(for: request.path) { return .view(request) { file } }
        guard let accessSecret else { return route(request, dispatcher, lifetime: nil) }
        let now = dispatcher.context.now()
        do {
            let token = try AccessToken(request["Authorization"], secret: accessSecret, now: now)
            return route(
                request, token.scope == .full ? dispatcher : reader,
                lifetime: Instant(unixSeconds: UInt64(token.expiry)) - now)
        } catch {
            refusedTokens.record(error, from: request.client)
            let isBrowser =
                request.path == "/" && request.method == .GET && request["Accept"]?.contains("text/html") == true
            let content =
                isBrowser
                ? PageFiles.page(
                    servedBy: "locked", title: "Starling", withoutScripts: "<p>This node needs a token.</p>")
                : HTTPResponse(.ok, text: error.rawValue + "\n")
            return .respond(
                HTTPResponse(.unauthorized, content.headers, body: content.body).adding(["WWW-Authenticate": "Bearer"]))
        }
    }

    private func route(_ request: HTTPRequest, _ dispatcher: Dispatcher, lifetime: Duration?) -> HTTPPlan {
        switch request.path {
        case "/" where request.method == .POST:
            // With any other type, browsers let a page of another origin send the request without a preflight (Fetch
            // standard).
            guard request.isJSON else {
                let text = "invalid content type, only application/json is supported\n"
                return .respond(HTTPResponse(.unsupportedMediaType, text: text))
            }
            return .answerOnLoop { [client = request.client] in await self.call($0, for: client, dispatcher) }
        case "/" where WebSocketUpgrade.isWanted(by: request):
            // A web page can't add a token to the handshake, and some consensus clients send an origin.
            let refusal = tokens == nil ? origins.refusal(of: request) : nil
            return (refusal ?? WebSocketUpgrade.refusal(of: request)).map(HTTPPlan.respond)
                ?? .upgrade(dispatcher.streams(lifetime: lifetime))
        case "/": return .view(request, allowed: "GET, HEAD, POST") { await self.page(request) }
        default:
            return monitoring.plan(for: request) ?? BeaconRoutes(context: dispatcher.context).plan(for: request)
                ?? .respond(HTTPResponse(.notFound))
        }
    }

    private func call(_ body: [UInt8]?, for client: IPAddress, _ dispatcher: Dispatcher) async -> HTTPResponse {
        guard let body else {
            return HTTPResponse(
                .payloadTooLarge, text: "content too large (more than \(options.maxBodyBytes) bytes)\n")
        }
        if let answer = await dispatcher.answer(to: body, for: client) {
            return HTTPResponse(json: await answer.buffer())
        }
        // A batch that the end of the server has cut short has no response either, but should have one.
        return Task.isCancelled ? Self.notRunning : HTTPResponse(.noContent)
    }

    /// The page for people.
    private func page(_ request: HTTPRequest) async -> HTTPResponse {
        let context = dispatcher.context
        guard let (node, chain) = try? await context.snapshot() else { return Self.notRunning }
        let page = StatusPage(
            of: context.node, node: node, chain: chain,
            authority: request.hosts.first ?? "localhost",
            methods: context.methods.map(\.name), servesMetrics: options.servesMetrics, now: context.now())
        return PageFiles.page(servedBy: "node", title: page.title, withoutScripts: page.html)
    }

    private static var notRunning: HTTPResponse { MonitoringRoutes.notRunning }
}

extension Dispatcher {
    func streams(lifetime: Duration? = nil) -> StreamService {
        let options = context.options
        var service = StreamService(
            maxMessageBytes: options.maxBodyBytes, readTimeout: options.responseTimeout,
            maxBacklogBytes: options.maxBacklogBytes, subscriptions: context.subscriptions,
            closingMessage: { $0.response }, answer: { await self.answer(to: $0, for: $1, stream: $2)?.bytes() })
        service.lifetime = lifetime
        return service
    }
}
