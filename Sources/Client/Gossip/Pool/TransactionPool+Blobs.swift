package import StarlingBlocks
package import StarlingPrimitives

extension TransactionPool {
    /// Blobs of the transactions in the pool, by versioned hash.
    ///
    /// - Parameter version: the sidecar version, which determines the kind of proofs.
    /// - Complexity: O(senders + transactions with blobs).
    package func blobs(_ hashes: Set<Hash32>, version: UInt8) -> [Hash32: ProvenBlob] {
        var found: [Hash32: ProvenBlob] = [:]
        func search(_ transaction: PoolEntry) {
            guard let sidecar = transaction.pooled.sidecar, sidecar.version == version else { return }
            for (index, hash) in transaction.transaction.blobHashes.enumerated() where hashes.contains(hash) {
                found[hash] = sidecar.provenBlob(index)
            }
        }
        visitBlobs(search)
        return found
    }
}
