import NIOHTTP1
import Primitives
import StarlingEngineAPI
import StarlingHTTP
import StarlingJSONRPC
import StarlingMonitoring

/// The HTTP routes of the RPC server.
final class RPCRoutes: Sendable {
    private let dispatcher: Dispatcher
    private let options: RPCOptions
    private let tokens: TokenCheck?
    private let hosts: HostCheck
    private let origins: CrossOrigin
    private let monitoring: MonitoringRoutes

    init(_ dispatcher: Dispatcher, _ options: RPCOptions, secret: EngineSecret?) {
        (self.dispatcher, self.options) = (dispatcher, options)
        let context = dispatcher.context
        tokens = secret.map { TokenCheck(secret: $0, clients: context.node.clients, now: context.now) }
        hosts = HostCheck(options.allowedHosts)
        origins = CrossOrigin(allowedOrigins: options.allowedOrigins)
        monitoring = MonitoringRoutes(
            node: context.node, threads: context.workers[.monitoring], now: context.now,
            hasMetrics: options.servesMetrics)
    }

    func plan(for request: HTTPRequest) -> HTTPPlan {
        if let refusal = tokens?.refusal(of: request) ?? hosts.refusal(of: request) { return .respond(refusal) }
        let headers = origins.headers(for: request)
        let plan: HTTPPlan = request.method == .OPTIONS ? .respond(HTTPResponse(.noContent)) : route(request)
        switch plan {
        case .respond(let response): return .respond(response.adding(headers))
        case .answerOnLoop(let answer):
            return .answerOnLoop { await answer($0).adding(headers) }
        case .upgrade, .handOver: return plan
        }
    }

    private func route(_ request: HTTPRequest) -> HTTPPlan {
        switch request.path {
        case "/" where request.method == .POST:
            // With any other type, browsers let a page of another origin send the request without a preflight (Fetch
            // standard).
            guard request.isJSON else {
                let text = "invalid content type, only application/json is supported\n"
                return .respond(HTTPResponse(.unsupportedMediaType, text: text))
            }
            return .answerOnLoop { [client = request.client] in await self.call($0, for: client) }
        case "/" where WebSocketUpgrade.isWanted(by: request):
            // A web page can't add a token to the handshake, and some consensus clients send an origin.
            let refusal = tokens == nil ? origins.refusal(of: request) : nil
            return (refusal ?? WebSocketUpgrade.refusal(of: request)).map(HTTPPlan.respond)
                ?? .upgrade
        case "/": return .view(request, allowed: "GET, HEAD, POST") { await self.page(request) }
        default:
            if let plan = monitoring.plan(for: request) { return plan }
            guard let file = PageFiles.response(for: request.path) else { return .respond(HTTPResponse(.notFound)) }
            return .view(request) { file }
        }
    }

    private func call(_ body: [UInt8]?, for client: IPAddress) async -> HTTPResponse {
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
