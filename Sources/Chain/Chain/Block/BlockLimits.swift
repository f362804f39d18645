import RLP

/// The sizes of the blocks that a node builds, votes for and imports. Each stage accepts all that the previous one does, and the
/// protocols that carry blocks take their limits from here.
package enum BlockLimits {
    /// The size of an `eth` message.
    package static let maxMessageBytes: Int = 10 << 20
    /// The size of a header or a body that fits into a response beside its request ID.
    package static let maxItemBytes: Int = maxMessageBytes - 32
    package static let maxTransactions: Int = 65_536
    package static let maxOmmers: Int = 2
    package static let maxWithdrawals: Int = 1_024

    /// The size of a proposal's transactions.
    package static let maxProposedTransactionBytes: Int = 8 << 20
    /// The size of the rest of a consensus message.
    package static let maxEnvelopeBytes: Int = 1 << 20
    /// The size of a proposal without its transactions. The other half of the envelope is for seals and certificates.
    package static let maxProposedHeaderBytes: Int = maxEnvelopeBytes / 2
    /// The size of a new block's transactions. The whole block then stays within the 8 MiB of EIP-7934.
    package static let maxBuiltTransactionBytes: Int = maxProposedTransactionBytes - maxEnvelopeBytes

    /// The gas limit for which results and caches are sized, as on Sepolia. Blocks with more gas are still valid.
    package static let referenceGasLimit: UInt64 = 200_000_000
    /// The size of the logs or the receipts of such a block as JSON. An empty log, the densest item, takes less than a byte per gas.
    package static let maxResultBytes: Int = Int(referenceGasLimit)
}

extension Block {
    /// Whether a peer can download the block.
    ///
    /// - Complexity: O(transactions). Only a block near a limit, or with ommers, is encoded.
    package var isSyncable: Bool {
        guard transactions.count <= BlockLimits.maxTransactions, body.ommers.count <= BlockLimits.maxOmmers,
            body.withdrawals?.count ?? 0 <= BlockLimits.maxWithdrawals
        else { return false }
        return body.ommers.isEmpty && approximateBytes <= BlockLimits.maxItemBytes
            || max(header.rlp.count, body.rlp.count) <= BlockLimits.maxItemBytes
    }

    /// Whether a consensus message can carry the block, in any round.
    package var isProposable: Bool {
        let rest = BlockBody(ommers: body.ommers, withdrawals: body.withdrawals)
        return isSyncable && transactions.reduce(0) { $0 + $1.size } <= BlockLimits.maxProposedTransactionBytes
            && header.rlp.count + rest.rlp.count <= BlockLimits.maxProposedHeaderBytes
    }
}
