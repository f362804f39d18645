import StarlingEthCrypto
import StarlingPrimitives
import StarlingSansIO
import Testing

@testable import StarlingEngineAPI
@testable import StarlingJSONRPC
@testable import StarlingNodeRPC

@Suite("The tokens of the Engine API")
struct EngineSecretTests {
    private static let secretBytes = [UInt8](repeating: 1, count: 32)
    private static let known =
        "eyJhbGciOiJIUzI1NiIsInR5cCI6IkpXVCJ9.eyJpYXQiOjE3MDAwMDAwMDB9.S3esM_43rSn57zYhtZ-FpifXBK_oKaYJ0Dx6M3iWn70"
    private let issued = Instant(unixSeconds: 1_700_000_000)

    /// A token, signed with a key.
    static func token(
        _ claims: String, header: String = #"{"alg":"HS256","typ":"JWT"}"#, key: [UInt8] = secretBytes
    ) -> String {
        let text = "\(base64URL(Array(header.utf8))).\(base64URL(Array(claims.utf8)))"
        return "\(text).\(base64URL(HMACSHA256.authenticate(key: key, Array(text.utf8)).bytes))"
    }

    private static func base64URL(_ bytes: [UInt8]) -> String {
        let digits = Array("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_")
        let bits = bytes.flatMap { byte in (0..<8).map { byte >> (7 - $0) & 1 } }
        return String(
            stride(from: 0, to: bits.count, by: 6).map { start in
                digits[(0..<6).reduce(0) { $0 << 1 | Int(start + $1 < bits.count ? bits[start + $1] : 0) }]
            })
    }

    private func refusal(_ authorization: String?, after seconds: Int = 0) throws -> JWTRejection? {
        let secret = try #require(EngineSecret(hex: "0x" + Hex.encode(Self.secretBytes)))
        do throws(JWTRejection) {
            try secret.check(authorization, now: issued + .seconds(seconds))
            return nil
        } catch {
            return error
        }
    }

    @Test func aKnownToken() throws {
        #expect(Self.token(#"{"iat":1700000000}"#) == Self.known)
        for seconds in [-60, 0, 60] { #expect(try refusal("Bearer \(Self.known)", after: seconds) == nil) }
        #expect(try refusal("bearer \(Self.known)") == nil)
        #expect(try refusal("Bearer \(Self.known)", after: 61) == .stale)
        #expect(try refusal("Bearer \(Self.known)", after: -61) == .future)
    }

    @Test func refusals() throws {
        let good = #"{"iat":1700000000}"#
        let cases: [(String?, JWTRejection?)] = [
            (nil, .missingToken), ("", .missingToken), ("Bearer ", .missingToken),
            ("Basic \(Self.known)", .missingToken),
            ("Bearer a.b", .invalidToken), ("Bearer \(Self.known)A", .invalidToken),
            ("Bearer \(Self.known.dropLast())", .invalidToken),
            ("Bearer \(Self.known.replacing("_", with: "/"))", .invalidToken),
            ("Bearer \(Self.token(good, key: [2]))", .invalidToken),
            ("Bearer \(Self.token(good, header: #"{"alg":"none"}"#))", .invalidToken),
            ("Bearer \(Self.token(good, header: #"{"alg":"HS512"}"#))", .invalidToken),
            ("Bearer \(Self.token("[]"))", .invalidToken), ("Bearer \(Self.token(#"{"iat":"now"}"#))", .invalidToken),
            ("Bearer \(Self.token("{}"))", .missingIssuedAt),
            ("Bearer \(Self.token(#"{"iat":1700000000,"exp":1700000000}"#))", .expired),
            ("Bearer \(Self.token(#"{"iat":1700000000.5,"exp":1700000001}"#))", nil),
        ]
        for (authorization, expected) in cases {
            #expect(try refusal(authorization) == expected, "\(authorization ?? "")")
        }
    }

    @Test func secretsHave32Bytes() {
        #expect(EngineSecret(hex: "0x01") == nil && EngineSecret(hex: "") == nil)
        #expect(EngineSecret.random().hex.count == 64 && EngineSecret.random().hex != EngineSecret.random().hex)
    }
}
