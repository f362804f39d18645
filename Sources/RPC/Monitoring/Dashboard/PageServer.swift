import Logging
import NIOHTTP1
package import StarlingHTTP
import StarlingJSONRPC

/// Serves the dashboard on loopback for a process that supervises several nodes, such as a cluster.
///
/// Cross-origin requests are refused, so no other website can reach the supervisor through a browser.
package actor PageServer {
    /// A request for anything other than the dashboard's static files.
    package struct Request: Sendable {
        package let path: String
        /// The JSON of a POST or PUT; nil for a GET.
        package let body: [UInt8]?
        /// The header `If-Match`.
        package var expectedTag: String?
    }

    /// The handler's response to a `Request`.
    package enum Answer: Sendable {
        case json([UInt8])
        /// JSON with a status code and an optional `ETag`.
        case detailed(status: Int, json: [UInt8], tag: String?)
        /// A refusal with its reason, sent with status 409.
        case refused(String)
        /// An unknown path, sent as status 404.
        case unknown
    }

    private let port: Int
    private let answer: @Sendable (Request) async -> Answer
    private var listener: HTTPListener?

    /// - Parameter port: the TCP port; 0 for any free one.
    package init(port: Int, answer: @escaping @Sendable (Request) async -> Answer) {
        (self.port, self.answer) = (port, answer)
    }

    /// Starts listening.
    ///
    /// - Returns: the port number.
    /// - Throws: if the port can't be opened.
    package func start() async throws(RPCServerError) -> Int {
        let options = RPCOptions()
        let hosts = HostCheck(options.allowedHosts)
        let service = HTTPService(
            maxBodyBytes: options.maxBodyBytes,
            now: HTTPService.systemTime,
            plan: { [answer] request in hosts.refusal(of: request).map { .respond($0) } ?? Self.plan(request, answer) })
        do {
            let listener = try await HTTPListener.open(
                host: "127.0.0.1", port: port, service, options.httpLimits, Logger(label: "starling.page"), onPause: {},
                onFull: {}
            )
            self.listener = listener
            return listener.port
        } catch {
            throw RPCServerError(error, host: "127.0.0.1", port: port)
        }
    }

    /// Stops listening, and responds to the requests that have already arrived.
    package func stop() async {
        await listener?.close()
        listener = nil
    }

    private static func plan(
        _ request: HTTPRequest, _ answer: @escaping @Sendable (Request) async -> Answer
    ) -> HTTPPlan {
        switch request.method {
        case .GET, .HEAD:
            if request.path == "/" {
                let text =
                    "<p>The cluster dashboard needs JavaScript. Each node also has a status page that works without it.</p>"
                return .respond(PageFiles.page(servedBy: "cluster", title: "Starling", withoutScripts: text))
            }
            if let file = PageFiles.response(for: request.path) { return .respond(file) }
            return .answer { _ in response(await answer(Request(path: request.path, body: nil))) }
        case .POST, .PUT:
            // Browsers send `Origin` with every POST, so a request with neither `Origin` nor `Content-Type` comes from
            // a script, not from a browser.
            let isBare = request["Content-Type"] == nil && request["Origin"] == nil
            // Other origins can't send `application/json` without a CORS preflight, which is refused below.
            guard isBare || request.isJSON,
                CrossOrigin(allowedOrigins: []).refusal(of: request) == nil
            else {
                return .respond(
                    HTTPResponse(
                        .forbidden, text: "only this server's dashboard may call this, with application/json\n"))
            }
            return .answer { body in
                guard let body else { return HTTPResponse(.payloadTooLarge, text: "content too large\n") }
                return response(await answer(Request(path: request.path, body: body, expectedTag: request["If-Match"])))
            }
        default: return .respond(HTTPResponse(.methodNotAllowed, text: "only GET, HEAD, POST and PUT\n"))
        }
    }

    private static func response(_ answer: Answer) -> HTTPResponse {
        switch answer {
        case .json(let text): HTTPResponse(json: text).adding(["Cache-Control": "no-store"])
        case .detailed(let status, let text, let tag):
            HTTPResponse(.init(statusCode: status), json: text).adding(tag.map { ["ETag": $0] } ?? [:])
        case .refused(let reason): HTTPResponse(.conflict, text: reason + "\n")
        case .unknown: HTTPResponse(.notFound)
        }
    }
}
