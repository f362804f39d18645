import StarlingEthCrypto
import StarlingNodeRecord
import StarlingPrimitives
package import StarlingSansIO

/// The JWT secret that a node shares with its consensus client. The client authenticates each request with a JSON Web
/// Token signed with it (execution-apis, src/engine/authentication.md; RFC 7519).
public struct EngineSecret: Sendable {
    /// The size in bytes.
    private static let byteCount = 32
    /// The maximum difference in seconds between the client's clock and this one.
    private static let tolerance = 60.0

    private let bytes: [UInt8]

    /// Parses 64 hexadecimal digits, with or without `0x`. Returns nil for any other text.
    public init?(hex text: String) {
        guard let bytes = [UInt8](hex: text.hasPrefix("0x") ? text.dropFirst(2) : text[...]),
            bytes.count == Self.byteCount
        else { return nil }
        self.bytes = bytes
    }

    /// A new random secret.
    public static func random() -> EngineSecret {
        EngineSecret(bytes: (0..<byteCount).map { _ in UInt8.random(in: 0 ... .max) })
    }

    private init(bytes: [UInt8]) { self.bytes = bytes }

    /// The secret as 64 hexadecimal digits.
    public var hex: String { Hex.encode(bytes) }

    /// The Authorization header of a request that is made at this Unix time.
    package func authorization(at seconds: Int) -> String { "Bearer " + token(#"{"iat":\#(seconds)}"#) }

    package func token(_ claims: String) -> String {
        let signed = [#"{"alg":"HS256","typ":"JWT"}"#, claims].map { BitText.base64URL.encode($0.utf8) }.joined(
            separator: ".")
        return signed + "." + BitText.base64URL.encode(HMACSHA256.authenticate(key: bytes, Array(signed.utf8)).bytes)
    }

    /// Checks the Authorization header of a request.
    ///
    /// - Parameter now: the current Unix time.
    package func check(_ authorization: String?, now: Instant) throws(JWTRejection) {
        guard let issuedAt = try unexpiredClaims(authorization, now: now)["iat"] else { throw .missingIssuedAt }
        guard let issuedAt = issuedAt.seconds else { throw .invalidToken }
        let age = Double(now.nanoseconds) / 1e9 - issuedAt
        guard age <= Self.tolerance else { throw .stale }
        guard -age <= Self.tolerance else { throw .future }
    }

    package func unexpiredClaims(_ authorization: String?, now: Instant) throws(JWTRejection) -> JSON {
        let scheme = "bearer "
        guard let authorization, authorization.lowercased().hasPrefix(scheme),
            authorization.utf8.count > scheme.utf8.count
        else { throw .missingToken }
        let claims = try claims(of: authorization.dropFirst(scheme.count))
        let time = Double(now.nanoseconds) / 1e9
        if let expiry = claims["exp"] {
            guard let expiry = expiry.seconds else { throw .invalidToken }
            guard time < expiry else { throw .expired }
        }
        return claims
    }

    /// Verifies a token's signature and returns its claims. Only HS256 is accepted, so a token can't select the
    /// algorithm `none`.
    private func claims(of token: Substring) throws(JWTRejection) -> JSON {
        let parts = token.split(separator: ".", omittingEmptySubsequences: false)
        guard parts.count == 3, let header = BitText.base64URL.decode(parts[0].utf8),
            let claims = BitText.base64URL.decode(parts[1].utf8),
            let signature = BitText.base64URL.decode(parts[2].utf8),
            constantTimeEqual(
                signature, HMACSHA256.authenticate(key: bytes, Array("\(parts[0]).\(parts[1])".utf8)).bytes),
            let header = try? JSONReader.read(header), header["alg"]?.string == "HS256",
            let claims = try? JSONReader.read(claims), case .object = claims
        else { throw .invalidToken }
        return claims
    }
}

extension JSON {
    /// A NumericDate of RFC 7519: seconds of Unix time.
    package var seconds: Double? {
        guard case .number(let text) = self, let seconds = Double(text), seconds.isFinite else { return nil }
        return seconds
    }
}
