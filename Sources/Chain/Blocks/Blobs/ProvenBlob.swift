import StarlingCurves

/// A blob of a sidecar with its proofs.
package struct ProvenBlob: Sendable {
    /// 131,072 bytes.
    package let blob: ArraySlice<UInt8>
    /// KZG proofs of 48 bytes: one for the blob in version 0, one for each of its 128 cells in version 1.
    package let proofs: ArraySlice<ArraySlice<UInt8>>
    /// Its KZG commitment; empty if the sidecar lacks it.
    package let commitment: ArraySlice<UInt8>
}

extension ProvenBlob {
    /// The proof of the whole blob (EIP-4844); nil if the blob or its commitment is malformed.
    ///
    /// - Complexity: from Osaka on, a blob has only the proofs of its cells, so this one costs as much as a commitment.
    package var blobProof: ArraySlice<UInt8>? {
        proofs.count == 1 ? proofs.first : CommittedBlob(blob, commitment: commitment)?.proof[...]
    }
}

extension BlobSidecar {
    /// A blob with its proofs; nil if the sidecar lacks one of them.
    package func provenBlob(_ index: Int) -> ProvenBlob? {
        let count = Self.proofCount(version: version, blobs: 1)
        guard blobs.indices.contains(index), (index + 1) * count <= proofs.count else { return nil }
        return ProvenBlob(
            blob: blobs[index], proofs: proofs[index * count..<(index + 1) * count],
            commitment: commitments.dropFirst(index).first ?? [])
    }
}
