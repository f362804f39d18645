// Deprecated names, kept for source compatibility.

extension BlobSidecar {
    /// The number of blobs.
    @available(*, deprecated, message: "use blobs.count")
    public var blobCount: Int { blobs.count }
    /// The number of proofs.
    @available(*, deprecated, message: "use proofs.count")
    public var proofCount: Int { proofs.count }
}
