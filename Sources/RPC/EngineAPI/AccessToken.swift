package import StarlingJSONRPC
package import StarlingSansIO

/// A bearer token for JSON-RPC: a JWT with `scope` and `exp`. It has no `iat`, so the Engine API refuses it even with the same secret.
package struct AccessToken: Sendable {
    package enum Scope: String, Sendable { case read, full }

    package let scope: Scope
    /// In seconds of Unix time.
    package let expiry: UInt32

    package init(scope: Scope, expiry: UInt32) {
        self.scope = scope
        self.expiry = expiry
    }

    /// Verifies an Authorization header.
    package init(_ authorization: String?, secret: EngineSecret, now: Instant) throws(JWTRejection) {
        let claims = try secret.unexpiredClaims(authorization, now: now)
        guard let scope = claims["scope"]?.string.flatMap(Scope.init), let expiry = claims["exp"]?.seconds else {
            throw .invalidToken
        }
        self.init(scope: scope, expiry: UInt32(exactly: expiry.rounded(.up)) ?? .max)
    }

    package func signed(with secret: EngineSecret) -> String {
        secret.token(#"{"scope":"\#(scope.rawValue)","exp":\#(expiry)}"#)
    }
}
