package import Chain
package import Consensus
import Execution
package import Gossip
package import Primitives
package import Storage

/// A block that the consensus client may ask for, with the blobs of its transactions.
package struct BuiltPayload: Sendable {
    package let built: BuiltBlock
    package let sidecars: [BlobSidecar]
    /// What the fee recipient gets, in wei.
    package let tips: UInt256

    /// Transactions may be free on a private chain.
    package var worth: (UInt256, Int) { (tips, built.block.transactions.count) }

    /// Builds a payload. This takes up to a second, and changes nothing.
    ///
    /// - Parameter pool: the transactions that it may have, the best first.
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
        // The consensus client wants the proofs of the block's fork (EIP-7594).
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
    /// Whether all blobs are here, with the proofs of a version of sidecars. A transaction without blobs has them.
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
