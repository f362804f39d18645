import StarlingEthCrypto
public import StarlingPrimitives

/// The blobs, commitments and proofs that accompany a blob transaction in the pool (EIP-4844, EIP-7594).
///
/// All parts are slices of the transaction's encoding. A `BlobVerifier` checks the proofs; this type doesn't.
public struct BlobSidecar: Sendable {
    /// Version 0 has a proof per blob, version 1 (Osaka) a proof for each of a blob's 128 cells.
    public var version: UInt8
    /// The blobs, 131,072 bytes each; none in eth/72, where they come separately, as cells.
    public var blobs: [ArraySlice<UInt8>]
    /// The KZG commitments of the blobs, 48 bytes each.
    public var commitments: [ArraySlice<UInt8>]
    /// The KZG proofs, 48 bytes each, in the order of the blobs.
    public var proofs: [ArraySlice<UInt8>]

    public init(
        version: UInt8, blobs: [ArraySlice<UInt8>], commitments: [ArraySlice<UInt8>], proofs: [ArraySlice<UInt8>]
    ) {
        self.version = version
        self.blobs = blobs
        self.commitments = commitments
        self.proofs = proofs
    }

    /// The size of a blob in bytes.
    public static let bytesPerBlob = 131_072
    /// The number of cells of a blob with its erasure code (EIP-7594).
    public static let cellsPerBlob = 128
    /// The size of a cell in bytes.
    public static let bytesPerCell = 2_048
    /// The number of cells that make up the blob itself; the others are the erasure code.
    public static let dataCells = bytesPerBlob / bytesPerCell
    /// The size of a commitment, and of a proof, in bytes.
    public static let bytesPerCommitment = 48
    /// The first byte of a versioned hash: the version of KZG commitments.
    static let hashVersion: UInt8 = 0x01

    /// A commitment's versioned hash, as the transaction lists it: 01, then SHA-256 without its first byte (EIP-4844).
    public static func versionedHash(of commitment: some Collection<UInt8>) -> Hash32 {
        var hash = SHA256.hash(commitment)
        hash.withUnsafeMutableBytes { $0[0] = hashVersion }
        return hash
    }

    /// Checks that the sidecar belongs to a transaction with the blob hashes `hashes`: one blob, one commitment and the
    /// right number of proofs per hash, and the commitments have these hashes.
    ///
    /// - Parameter isElided: whether the blobs must be left out, as in eth/72.
    /// - Throws: `invalidSidecar`.
    public func check(hashes: [Hash32], isElided: Bool = false) throws(ChainError) {
        guard blobs.count == (isElided ? 0 : hashes.count), commitments.count == hashes.count,
            proofs.count == Self.proofCount(version: version, blobs: hashes.count),
            zip(commitments, hashes).allSatisfy({ Self.versionedHash(of: $0) == $1 })
        else { throw .invalidSidecar }
    }

    /// The number of proofs that a sidecar of a version has.
    public static func proofCount(version: UInt8, blobs: Int) -> Int { version == 0 ? blobs : blobs * cellsPerBlob }

    /// Returns one of the first 64 cells, which are slices of the blob itself.
    public static func cell(_ index: Int, of blob: ArraySlice<UInt8>) -> ArraySlice<UInt8> {
        let start = blob.startIndex + index * bytesPerCell
        return blob[start..<start + bytesPerCell]
    }
}
