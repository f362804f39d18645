import StarlingPrimitives
import Testing

@testable import StarlingBlocks

/// With blobs that repeat a number: their polynomial is that number, its commitment the number times the generator, and all quotients,
/// and so all proofs, are zero.
@Suite("Blobs are verified by the node itself")
struct KZGVerifierTests {
    private static func blob(_ number: UInt8) -> [UInt8] {
        (0..<4_096).flatMap { _ in [UInt8](repeating: 0, count: 31) + [number] }
    }

    private static let generator =
        "97f1d3a73197d7942695638c4fa9ac0fc3688c4f9774b905a14e3a3f171bac586c55e83ff97a1aeffb3af00adb22c6bb"
    private static let infinity = "c0" + String(repeating: "0", count: 94)

    private static func sidecar(_ version: UInt8, _ numbers: [UInt8]) throws -> BlobSidecar {
        let commitments = try numbers.map { try #require([UInt8](hex: $0 == 0 ? infinity : generator))[...] }
        let proof = try #require([UInt8](hex: infinity))[...]
        let count = BlobSidecar.proofCount(version: version, blobs: numbers.count)
        return BlobSidecar(
            version: version, blobs: numbers.map { blob($0)[...] }, commitments: commitments,
            proofs: Array(repeating: proof, count: count))
    }

    @Test("it is proved which part is false", arguments: [0, 1] as [UInt8])
    func verdicts(version: UInt8) throws {
        let verifier = KZGVerifier()
        let right = try Self.sidecar(version, [1, 0])
        #expect(try verifier.verdict(on: right) == .valid)

        let generator = try #require([UInt8](hex: Self.generator))[...]
        var changed = right
        changed.proofs[right.proofs.count - 1] = generator
        #expect(try verifier.verdict(on: changed) == .falseProofs)
        changed.proofs[0] = [UInt8](repeating: 0xff, count: 48)[...]
        #expect(try verifier.verdict(on: changed) == .falseProofs)

        changed.blobs.swapAt(0, 1)
        #expect(try verifier.verdict(on: changed) == .falseBlobs)
        changed = right
        changed.blobs[1] = [UInt8](repeating: 0xff, count: BlobSidecar.bytesPerBlob)[...]
        #expect(try verifier.verdict(on: changed) == .falseBlobs)
        changed = right
        changed.commitments[1] = [UInt8](repeating: 0xff, count: 48)[...]
        #expect(try verifier.verdict(on: changed) == .falseBlobs)
    }

    @Test("the cells of a blob")
    func cells() throws {
        let cells = try KZGVerifier().cells(of: Self.blob(7)[...])
        #expect(cells == Self.blob(7) + Self.blob(7))
        #expect(throws: BlobVerifierError.self) {
            try KZGVerifier().cells(of: [UInt8](repeating: 0xff, count: BlobSidecar.bytesPerBlob)[...])
        }
    }
}
