import NIOHTTP1
import SansIO

/// Refuses requests without a valid token of the consensus client.
struct TokenCheck: Sendable {
    let secret: EngineSecret
    let clients: ClientActivity
    let now: @Sendable () -> Instant

    /// The response to a request that isn't served; nil if it is.
    func refusal(of request: HTTPRequest) -> HTTPResponse? {
        do throws(EngineSecret.Refusal) {
            try secret.check(request["Authorization"], now: now())
            return nil
        } catch {
            clients.noteRejection(error)
            return HTTPResponse(.unauthorized, text: error.rawValue + "\n")
        }
    }
}
