import NIOHTTP1
package import StarlingHTTP
package import StarlingJSONRPC
package import StarlingSansIO

/// Rejects Engine API requests without a valid JWT.
package struct TokenCheck: Sendable {
    package let secret: EngineSecret
    package let clients: ClientActivity
    package let now: @Sendable () -> Instant

    package init(secret: EngineSecret, clients: ClientActivity, now: @escaping @Sendable () -> Instant) {
        (self.secret, self.clients, self.now) = (secret, clients, now)
    }

    /// Returns the 401 response for an unauthorized request; nil if the request may be served.
    package func refusal(of request: HTTPRequest) -> HTTPResponse? {
        do throws(JWTRejection) {
            try secret.check(request["Authorization"], now: now())
            return nil
        } catch {
            clients.noteRejection(error)
            return HTTPResponse(.unauthorized, text: error.rawValue + "\n")
        }
    }
}
