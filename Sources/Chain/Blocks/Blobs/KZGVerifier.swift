import StarlingCurves

/// The built-in blob verifier, based on the `Curves` module. Invalid blobs take several times as long to check as valid
/// ones, however many there are.
package struct KZGVerifier: BlobVerifier {
    package init() {}

    package func verdict(on sidecar: BlobSidecar) throws(BlobVerifierError) -> BlobVerdict {
        let blobs = zip(sidecar.blobs, sidecar.commitments).compactMap { CommittedBlob($0, commitment: $1) }
        guard blobs.count == sidecar.blobs.count else { return .falseBlobs }
        let areValid =
            sidecar.version == 0
            ? CommittedBlob.verify(blobs, blobProofs: sidecar.proofs)
            : CommittedBlob.verify(blobs, cellProofs: sidecar.proofs)
        if areValid { return .valid }
        return CommittedBlob.areRight(blobs) ? .falseProofs : .falseBlobs
    }

    package func cells(of blob: ArraySlice<UInt8>) throws(BlobVerifierError) -> [UInt8] {
        guard let polynomial = BlobPolynomial(blob) else {
            throw BlobVerifierError("the blob contains an invalid field element")
        }
        return blob + polynomial.erasureCode
    }
}
