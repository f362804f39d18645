import StarlingPrimitives
import StarlingSansIO
import Testing

@testable import StarlingBlocks

@Suite("Any 64 cells give the blobs")
struct BlobRecoveryTests {
    @Test func fromSeveralResponses() throws {
        var random = NodeRandom(seed: 2)
        let blobs = (0..<2).map { _ in
            (0..<BlobSidecar.bytesPerBlob).map {
                $0.isMultiple(of: 32) ? 0 : UInt8(truncatingIfNeeded: random.next() as UInt64)
            }
        }
        let extended = try blobs.map { try KZGVerifier().cells(of: $0[...])[...] }
        let chosen = (0..<128).shuffled(using: &random)
        let parts = [0..<8, 8..<9, 9..<64].map { chosen[$0].sorted() }
        let received = parts.flatMap { part in
            extended.flatMap { blob in part.flatMap { BlobSidecar.cell($0, of: blob) } }
        }
        let halves = [received[..<BlobSidecar.bytesPerBlob], received[BlobSidecar.bytesPerBlob...]]
        let sidecar = BlobSidecar(version: 1, blobs: halves, commitments: [], proofs: [])
        #expect(sidecar.recoveredBlobs(parts: parts) == blobs)
        #expect(sidecar.recoveredBlobs(parts: Array(parts.dropLast())) == nil)
    }
}
