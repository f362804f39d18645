package import NIOHTTP1

/// Tells browsers which origins may read the responses (Fetch standard, CORS protocol): those that the operator allows.
package struct CrossOrigin: Sendable {
    private let allowedOrigins: [String]

    private let allowsTokens: Bool

    package init(allowedOrigins: [String], allowsTokens: Bool = false) {
        self.allowedOrigins = allowedOrigins
        self.allowsTokens = allowsTokens
    }

    /// Returns the CORS headers to add to the response.
    package func headers(for request: HTTPRequest) -> HTTPHeaders {
        var headers: HTTPHeaders = [:]
        guard !allowedOrigins.isEmpty else { return headers }
        if let allowed = allowedOrigin(request["Origin"]) {
            headers.add(name: "Access-Control-Allow-Origin", value: allowed)
            if request.method == .OPTIONS {
                headers.add(name: "Access-Control-Allow-Methods", value: "POST, GET")
                headers.add(
                    name: "Access-Control-Allow-Headers",
                    value: allowsTokens ? "Content-Type, Authorization" : "Content-Type")
                headers.add(name: "Access-Control-Max-Age", value: "600")
            }
        }
        // A cache must not reuse the response for another origin.
        headers.add(name: "Vary", value: "Origin")
        return headers
    }

    /// Returns the response that rejects a WebSocket handshake because of its origin; nil if the origin is allowed.
    ///
    /// Browsers let any web page open a WebSocket, and only report its origin (RFC 6455, section 10.2). An origin that
    /// equals the request's `Host` is this server's own, and `HostCheck` has validated that name. Clients other than
    /// browsers send no origin.
    package func refusal(of request: HTTPRequest) -> HTTPResponse? {
        guard let origin = request["Origin"], allowedOrigin(origin) == nil else { return nil }
        let own = request.hosts.first?.lowercased() ?? ""
        guard !["http://", "https://"].contains(where: { $0 + own == origin.lowercased() }) else { return nil }
        return HTTPResponse(.forbidden, text: "origin not allowed\n")
    }

    /// The value of Access-Control-Allow-Origin; nil if the origin isn't allowed.
    private func allowedOrigin(_ origin: String?) -> String? {
        if allowedOrigins.contains("*") { return "*" }
        guard let origin else { return nil }
        return allowedOrigins.contains { $0.lowercased() == origin.lowercased() } ? origin : nil
    }
}
