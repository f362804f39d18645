/// The reason why a JWT is rejected. The messages are go-ethereum's.
package enum JWTRejection: String, Error {
    case missingToken = "missing token"
    case invalidToken = "invalid token"
    case expired = "token is expired"
    case missingIssuedAt = "missing issued-at"
    case stale = "stale token"
    case future = "future token"
}
