package import StarlingBlocks
package import StarlingEngines
import StarlingExecution
package import StarlingGossip
import StarlingKeyValue
package import StarlingPrimitives
package import StarlingStorage

/// A block built for `engine_getPayload`, with the blobs of its transactions.
package struct BuiltPayload: Sendable {
    package let built: BuiltBlock
    package let sidecars: [BlobSidecar]
    /// The priority fees that the fee recipient earns, in wei.
    package let tips: UInt256

    /// The rank among competing payloads. The transaction count breaks ties, because a private chain may have no fees.
    package var rank: (UInt256, Int) { (tips, built.block.transactions.count) }

    /// Builds a payload. This takes up to a second, and doesn't change the chain.
    ///
    /// - Parameter pool: the candidate transactions, the best first.
    package init(
        _ draft: BlockDraft, of pool: [PoolEntry], _ chain: ChainStore, _ configuration: EthConfiguration
    ) throws(BuildError) {
        guard let executor = configuration.executor else { throw .execution(.notExecuting) }
        let config = configuration.genesis.config
        var builder = BlockBuilder(
            chain: chain, config: config, executor: executor, chosenGasLimit: configuration.chosenGasLimit)
        builder.takesBlobs = true
        let parent: ChainHead?
        do throws(StorageError) { parent = try chain.head(draft.parent) } catch { throw .execution(.storage(error)) }
        guard let parent else { throw .unknownParent }
        // The sidecar version must match the block's fork: from Osaka on, blobs have cell proofs (EIP-7594).
        let fork = config.fork(number: parent.number &+ 1, time: draft.timestamp)
        let candidates = pool.filter { $0.hasBlobs(ofVersion: fork >= .osaka ? 1 : 0) }
        let built = try builder.build(
            on: parent, transactions: candidates.map { RecoveredTransaction($0.transaction, sender: $0.sender) },
            draft: draft)
        let hashes = Set(built.block.transactions.lazy.filter { $0.type == .blob }.map(\.hash))
        let sidecars = Dictionary(
            candidates.lazy.filter { hashes.contains($0.hash) }.map { ($0.hash, $0.pooled.sidecar) }
        ) { first, _ in first }
        self.init(built, sidecars: built.block.transactions.compactMap { sidecars[$0.hash] ?? nil })
    }

    package init(_ built: BuiltBlock, sidecars: [BlobSidecar]) {
        (self.built, self.sidecars, tips) = (built, sidecars, built.tips)
    }
}

extension PoolEntry {
    /// Whether the entry has all its blobs, in a sidecar of this version. Always true for other transaction types.
    fileprivate func hasBlobs(ofVersion version: UInt8) -> Bool {
        guard transaction.type == .blob else { return true }
        guard let sidecar = pooled.sidecar, sidecar.version == version else { return false }
        return sidecar.blobs.count == transaction.blobHashes.count
    }
}

extension BuiltBlock {
    fileprivate var tips: UInt256 {
        var (sum, gasBefore) = (UInt256.zero, UInt64(0))
        for (transaction, receipt) in zip(block.transactions, receipts) {
            let tip = transaction.effectiveTip(baseFee: block.header.baseFeePerGas) ?? .zero
            sum = sum &+ tip &* UInt256(receipt.cumulativeGasUsed - gasBefore)
            gasBefore = receipt.cumulativeGasUsed
        }
        return sum
    }
}
