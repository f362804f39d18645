import StarlingCurves
import StarlingEthCrypto
import StarlingPrimitives
import Testing

@testable import StarlingCrypto

struct ChaCha20Tests {
    /// RFC 8439, appendix A.1, vectors 1 and 5.
    @Test(arguments: [(0 as UInt8, "76b8e0ada0f13d90405d6ae55386bd28"), (2, "c2c64d378cd536374ae204b9ef933fcd")])
    func knownKeystreams(lastNonceByte: UInt8, expected: String) {
        let nonce = [UInt8](repeating: 0, count: 11) + [lastNonceByte]
        let stream = ChaCha20.apply(to: [UInt8](repeating: 0, count: 16), key: .zero, nonce: nonce)
        #expect(Hex.encode(stream) == expected)
        #expect(ChaCha20.apply(to: [], key: .zero) == [])
    }
}

struct KeyArithmeticTests {
    private func scalar(_ value: UInt64) throws -> PrivateKey { try PrivateKey(UInt256(value).bigEndian.bytes) }

    @Test func scalarsAndPointsAgreeWithIntegers() throws {
        let (three, five) = (try scalar(3), try scalar(5))
        #expect(try three.multiplied(by: five) == scalar(15))
        #expect(try five.subtracting(three) == scalar(2))
        #expect(try three.publicKey.adding(five.publicKey) == scalar(8).publicKey)
        #expect(try three.publicKey.adding(three.publicKey) == scalar(6).publicKey)
        #expect(try three.publicKey.multiplied(by: five) == scalar(15).publicKey)
        #expect(try three.subtracting(five).publicKey.adding(five.publicKey) == three.publicKey)
    }

    @Test func zeroInfinityAndPointsOffTheCurveAreErrors() throws {
        let (one, two) = (try scalar(1), try scalar(2))
        #expect(throws: CryptoError.invalidPrivateKey) { try one.subtracting(one) }
        #expect(throws: CryptoError.invalidPublicKey) { try one.subtracting(two).publicKey.adding(one.publicKey) }
        #expect(throws: CryptoError.invalidPublicKey) { try one.publicKey.adding(.zero) }
        #expect(throws: CryptoError.invalidPublicKey) { try PublicKey.zero.multiplied(by: two) }
    }
}

/// All G2 points are the generator, so a proof is valid exactly if a = alpha + ic₀ + input · ic₁ + c in the exponent.
struct Groth16Tests {
    /// From EIP-197.
    private let g2 = [
        "11559732032986387107991004021392285783925812861821192530917403151452391805634",
        "10857046999023057135944570762232829481370756359578518086990519993285655852781",
        "4082367875863433681332203403145435568316851327593401208105741076214120093531",
        "8495653923123431417604973247489272438418190587263600148770280649306958101930",
    ].flatMap { UInt256($0)?.bigEndian.bytes ?? [] }

    private func g1(_ multiple: UInt256) throws -> [UInt8] {
        try #require([1, 2, multiple].flatMap(\.bigEndian.bytes).withUnsafeBytes(BN254.multiply))
    }

    @Test func onlyTheProvenInputVerifies() throws {
        let key = try Groth16.VerifyingKey(alpha: g1(2), beta: g2, gamma: g2, delta: g2, ic: [g1(3), g1(5)])
        let proof = try Groth16.Proof(a: g1(UInt256(2 + 3 + 7 * 5 + 11)), b: g2, c: g1(11))
        #expect(key.verifies(proof, inputs: [7]))
        for inputs in [[8], [], [7, 0], [Groth16.order &+ 7]] as [[UInt256]] {
            #expect(!key.verifies(proof, inputs: inputs))
        }
        let offCurve = [UInt8](repeating: 1, count: 64)
        for (a, b) in [([], g2), (offCurve, g2), (proof.a, []), (proof.a, offCurve + offCurve)] {
            #expect(!key.verifies(Groth16.Proof(a: a, b: b, c: proof.c), inputs: [7]))
        }
    }
}
