package import StarlingBlocks
import StarlingRLP

// Blob transactions in PooledTransactions and in announcements. Other transactions are the same in all versions.
extension EthVersion {
    /// The transaction as an item of PooledTransactions: from eth/72 on without its blobs.
    package func item(_ transaction: PooledTransaction) -> [UInt8] {
        guard hasCells, transaction.sidecar != nil else { return transaction.rlp }
        var writer = RLPWriter()
        writer.write(transaction.encoded(replacingBlobsBy: [[UInt8]]()))
        return writer.bytes
    }

    /// Checks that a transaction from a peer has the form of this version: a blob transaction has a sidecar, whose
    /// commitments are the transaction's. go-ethereum disconnects if not (eth/handler_eth.go, `handleTransactions`).
    package func allows(_ transaction: PooledTransaction) -> Bool {
        guard transaction.transaction.type == .blob else { return true }
        let hashes = transaction.transaction.blobHashes
        return (try? transaction.sidecar?.check(hashes: hashes, isElided: hasCells)) != nil
    }

    /// Returns the size to announce in bytes, which is the size in PooledTransactions. From eth/72 on, it excludes the
    /// blobs, but includes commitments and proofs. go-ethereum disconnects on a mismatch (eth/fetcher/tx_fetcher.go,
    /// `sizeForVersion`).
    package func announcedSize(of transaction: PooledTransaction) -> Int {
        guard hasCells, let sidecar = transaction.sidecar else { return transaction.size }
        let plain = transaction.transaction.size
        return Self.size(plain, version: sidecar.version, commitments: sidecar.commitments.count, blobs: 0)
    }

    /// Whether a peer of this version may announce this size, within `EthLimits.announcedSizeTolerance`.
    ///
    /// In eth/72, earlier Starling releases announce the size without the sidecar, as devp2p's caps/eth.md specifies.
    /// In all versions, the size may be that of either sidecar version.
    package func allows(announcedSize size: UInt32, of transaction: PooledTransaction) -> Bool {
        let plain = transaction.transaction.size
        let blobs = transaction.sidecar == nil ? 0 : transaction.transaction.blobHashes.count
        let sizes =
            blobs == 0
            ? [plain]
            : hasCells
                ? [plain] + [0, 1].map { Self.size(plain, version: $0, commitments: blobs, blobs: 0) }
                : [0, 1].map { Self.size(plain, version: $0, commitments: blobs, blobs: blobs) }
        return sizes.contains { abs(Int(size) - $0) <= EthLimits.announcedSizeTolerance }
    }

    /// The size of `PooledTransaction.encoded`, without encoding it.
    private static func size(_ plain: Int, version: UInt8, commitments: Int, blobs: Int) -> Int {
        let proofs = BlobSidecar.proofCount(version: version, blobs: commitments)
        let item = BlobSidecar.bytesPerCommitment + 1
        let parts = [blobs * (BlobSidecar.bytesPerBlob + 4), commitments * item, proofs * item].map(listSize)
        return 1 + listSize(plain - 1 + Int(version) + parts.reduce(0, +))
    }

    /// The size of an RLP list whose content has this size.
    private static func listSize(_ content: Int) -> Int {
        content + (content < 56 ? 1 : 9 - UInt64(content).leadingZeroBitCount / 8)
    }
}
