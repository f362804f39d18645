/// Checks blobs against their commitments and proofs (EIP-4844, EIP-7594).
///
/// Its methods run on worker threads, and may block.
public protocol BlobVerifier: Sendable {
    /// Verifies a sidecar's blobs and proofs. The caller has checked that the commitments match the transaction, and
    /// that the number of each part is correct.
    ///
    /// - Throws: if the verifier can't reach a verdict.
    func verdict(on sidecar: BlobSidecar) throws(BlobVerifierError) -> BlobVerdict

    /// Returns the 128 cells of the erasure-coded blob, 2,048 bytes each, concatenated.
    ///
    /// - Throws: if the verifier can't compute them.
    func cells(of blob: ArraySlice<UInt8>) throws(BlobVerifierError) -> [UInt8]
}

/// The result of verifying a sidecar.
///
/// In eth/72, blobs and proofs may come from different peers, so it matters which of them are invalid.
public enum BlobVerdict: UInt8, Hashable, Sendable {
    case valid = 0
    /// A blob doesn't match its commitment.
    case falseBlobs = 1
    /// The blobs match their commitments, but a proof is invalid.
    case falseProofs = 2
}

/// Why a `BlobVerifier` couldn't do its work.
public struct BlobVerifierError: Error, Hashable, Sendable, CustomStringConvertible {
    public let description: String

    public init(_ description: String) { self.description = description }
}
