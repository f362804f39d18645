import StarlingBlocks
import StarlingPrimitives

/// Verifies each blob sidecar once for all nodes of a simulation, as is done with signatures.
struct SharedBlobVerifier: BlobVerifier {
    private let verifier: KZGVerifier = KZGVerifier()
    /// The keys are whole sidecars, so only a few are kept.
    private let verdicts: SharedResults = SharedResults(capacity: 64)

    func verdict(on sidecar: BlobSidecar) throws(BlobVerifierError) -> BlobVerdict {
        var content: [UInt8] = [sidecar.version]
        for part in sidecar.commitments + sidecar.proofs + sidecar.blobs { content += part }
        return try verdicts.result(for: content) { () throws(BlobVerifierError) in try verifier.verdict(on: sidecar) }
    }

    func cells(of blob: ArraySlice<UInt8>) throws(BlobVerifierError) -> [UInt8] { try verifier.cells(of: blob) }
}
