import NIOCore
import NIOHTTP1
import StarlingAssets
import StarlingHTTP

/// Serves the JavaScript peer and its demo page, from the directory Browser.
enum BrowserFiles {
    private static let types: [Substring: String] = ["css": "text/css", "js": "text/javascript", "html": "text/html"]

    /// Other sites may import the module. The page may connect anywhere, because WebTransport has another port.
    private static let headers: HTTPHeaders = [
        "Cache-Control": "no-store", "X-Content-Type-Options": "nosniff", "Access-Control-Allow-Origin": "*",
        "Content-Security-Policy":
            "default-src 'none'; script-src 'self'; style-src 'self'; img-src data:; connect-src 'self' ws: wss: https:; "
            + "base-uri 'none'; form-action 'none'; frame-ancestors 'none'",
    ]

    static func plan(_ request: HTTPRequest, nodeInfo: (@Sendable () -> [UInt8])?) -> HTTPPlan {
        let path: String = request.path == "/" ? "/index.html" : request.path
        return .view(request) {
            if path == "/node.json", let nodeInfo { return HTTPResponse(json: nodeInfo()).adding(headers) }
            guard let type = path.split(separator: ".").last.flatMap({ types[$0] }),
                let content = EmbeddedFiles.content(of: "Browser" + path)
            else { return HTTPResponse(.notFound, text: "not found; the demo page is at /\n") }
            return HTTPResponse(.ok, ["Content-Type": type + "; charset=utf-8"], body: ByteBuffer(bytes: content))
                .adding(headers)
        }
    }
}
