import NIOHTTP1
package import SansIO
package import StarlingHTTP
package import StarlingJSONRPC

/// Refuses requests without a valid token of the consensus client.
package struct TokenCheck: Sendable {
    package let secret: EngineSecret
    package let clients: ClientActivity
    package let now: @Sendable () -> Instant

    package init(secret: EngineSecret, clients: ClientActivity, now: @escaping @Sendable () -> Instant) {
        (self.secret, self.clients, self.now) = (secret, clients, now)
    }

    /// The response to a request that isn't served; nil if it is.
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
