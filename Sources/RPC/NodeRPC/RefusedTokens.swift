import Logging
import StarlingJSONRPC
import StarlingPrimitives
import Synchronization

/// Counts the JSON-RPC requests that were refused for their token, and logs at most one a minute.
final class RefusedTokens: Sendable {
    private static let pause: Duration = .seconds(60)

    private let clients: ClientActivity
    private let logger: Logger
    private let lastLine: Mutex<ContinuousClock.Instant?> = Mutex(nil)

    init(_ clients: ClientActivity, logger: Logger) {
        self.clients = clients
        self.logger = logger
    }

    func record(_ reason: JWTRejection, from client: IPAddress) {
        let count = clients.noteRefusedToken()
        // A browser's first request for the dashboard has no token.
        guard reason != .missingToken else { return }
        let isDue = lastLine.withLock { last in
            guard last.map({ $0.duration(to: .now) >= Self.pause }) ?? true else { return false }
            last = .now
            return true
        }
        guard isDue else { return }
        logger.warning(
            """
            JSON-RPC has refused a token from \(client) (\(reason.rawValue); \(count) refused since the start): \
            issue a new one with 'starling token' and this node's --rpc.jwtsecret
            """)
    }
}
