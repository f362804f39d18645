import StarlingEthCrypto
import StarlingPrimitives
import StarlingSansIO
import Testing

@testable import StarlingFuzzer

@Suite("Mock signatures of a trial")
struct TrialSignaturesTests {
    private let key = {
        var random = NodeRandom(seed: 1); return PrivateKey.generate(using: &random)
    }()
    private let hash = Keccak256.hash([1])
    private let other = Keccak256.hash([2])
    private let signatures = TrialSignatures()

    @Test func aSignatureIsValidForOneHashOnly() {
        Signature.standIn.withValue(signatures) {
            let signature = key.sign(hash)
            #expect((try? signature.recover(hash)) == key.publicKey && signature.hasLowS)
            #expect((try? signature.recover(other)) != key.publicKey)
            #expect(signature.verify(hash, by: key.publicKey) && !signature.verify(other, by: key.publicKey))
            for index in 0..<Signature.byteCount {
                var bytes = signature.bytes
                bytes[index] ^= 1
                #expect((try? Signature(bytes)?.recover(hash)) != key.publicKey, "byte \(index)")
            }
        }
    }

    @Test func aBlankSignatureIsValidForAnyHashAndIsCounted() throws {
        let blank = signatures.blank(of: key.publicKey, forgery: 7, position: 0)
        let signers = try Signature.standIn.withValue(signatures) { try [hash, other].map(blank.recover) }
        #expect(signers == [key.publicKey, key.publicKey])
        #expect(try #require(signatures.takeChecks()) == (7, 2))
    }

    @Test func mockSignaturesAreInvalidOutsideTheTrial() {
        let made = Signature.standIn.withValue(signatures) { key.sign(hash) }
        for signature in [made, signatures.blank(of: key.publicKey, forgery: 1, position: 0)] {
            #expect((try? signature.recover(hash)) != key.publicKey && !signature.verify(hash, by: key.publicKey))
        }
        #expect(key.sign(hash) != made)
    }
}
