package import StarlingBlocks
import StarlingGossip
package import StarlingJSONRPC
import StarlingKeyValue
package import StarlingPrimitives
import StarlingStorage

// The blobs of recent blocks, as anvil serves them. A development chain and the nodes of a cluster have these methods.
extension RPCMethod {
    package static let blobs: [RPCMethod] = [
        RPCMethod(
            "anvil_getBlobByHash", ["versionedHash"],
            "Returns a recently mined blob, or null if the node doesn't have it."
        ) { (context, arguments) async throws(RPCError) in
            let hash = try arguments.hash(0)
            // The head's transactions may not have left the pool yet.
            do throws(RPCError) {
                if let blob = try await context.blobs(in: .latest, matching: [hash]).blobs.first {
                    return .data(blob.blob)
                }
            } catch {
                if error.isInternal { throw error }
            }
            for pooled in await context.node.minedWithSidecars() where pooled.transaction.blobHashes.contains(hash) {
                guard let mined = try await context.minedTransaction(pooled.hash) else { continue }
                return .optional(try await context.blobs(of: [mined], matching: [hash]).first) { .data($0.blob) }
            }
            return .null
        },
        RPCMethod(
            "anvil_getBlobsByTransactionHash", ["hash"],
            "Returns the blobs of a recently mined transaction, or null if it isn't mined or has none."
        ) { (context, arguments) async throws(RPCError) in
            guard let mined = try await context.minedTransaction(try arguments.hash(0)), mined.type == .blob else {
                return .null
            }
            return .array(try await context.blobs(of: [mined], matching: []).map { .data($0.blob) })
        },
        RPCMethod("anvil_getGenesisTime", [], "Returns the timestamp of the genesis block, as a number.") {
            (context, _) async throws(RPCError) in
            .number("\(try await context.genesisTime())")
        },
    ]
}

extension RPCContext {
    package func genesisTime() async throws(RPCError) -> UInt64 {
        try await read { (chain) throws(RPCError) in try chain.header(.number(0)).timestamp }
    }

    /// Returns one blob for each of these versioned hashes, in the block's order, or all blobs if `hashes` is empty.
    package func blobs(in selector: BlockSelector, matching hashes: [Hash32]) async throws(RPCError) -> (
        blobs: [ProvenBlob], block: Block, isFinal: Bool
    ) {
        let (block, isFinal): (Block, Bool) = try await read { (chain) throws(RPCError) in
            guard let block = try chain.block(selector) else { throw .failed("Block not found") }
            let finalized = try chain.load { () throws(StorageError) in try chain.store.newest(.finalized) }
            return (block, try chain.id(.number(block.number)) == block.id && block.number <= finalized?.number ?? 0)
        }
        return (try await blobs(of: block.transactions, matching: hashes), block, isFinal)
    }

    fileprivate func minedTransaction(_ hash: Hash32) async throws(RPCError) -> Transaction? {
        try await read { (chain) throws(RPCError) in try chain.minedTransaction(hash)?.transaction }
    }

    /// - Throws: if a blob is missing, because a shorter list would look like a complete one.
    fileprivate func blobs(of transactions: [Transaction], matching hashes: [Hash32]) async throws(RPCError)
        -> [ProvenBlob]
    {
        // A block can have a blob several times, and rollup nodes count the blobs of a response.
        var open: [Hash32] = hashes
        let wanted: [Hash32] = transactions.flatMap(\.blobHashes).filter { hash in
            hashes.isEmpty || open.firstIndex(of: hash).map { open.remove(at: $0) } != nil
        }
        // Read the pool first: a block is stored just before its transactions move from the pool to
        // `minedWithSidecars`, so the other order could miss them.
        var found: [Hash32: ProvenBlob] = [:]
        for version: UInt8 in [0, 1] {
            found.merge(await node.pooledBlobs(Set(wanted), version: version)) { $1 }
        }
        for pooled in await node.minedWithSidecars() {
            for (index, hash) in pooled.transaction.blobHashes.enumerated() {
                found[hash] = pooled.sidecar?.provenBlob(index) ?? found[hash]
            }
        }
        if let missing = wanted.first(where: { found[$0] == nil }) {
            throw .failed(
                "blob \(missing) isn't available: a node keeps the newest \(RecentlyMined.maxBlobBytes >> 20) MiB of blobs "
                    + "that its pool has had since it started; try the node that accepted the transaction")
        }
        return wanted.compactMap { found[$0] }
    }
}
