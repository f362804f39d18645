import StarlingRLP

/// The size limits, in bytes unless they are counts, of the blocks that a node builds, votes for and imports. Each of
/// these stages accepts everything that the previous one does. The protocols that carry blocks take their limits from
/// here.
package enum BlockLimits {
    /// The maximum size of an `eth` message.
    package static let maxMessageBytes: Int = 10 << 20
    /// The largest header or body that fits into a response beside its request ID.
    package static let maxItemBytes: Int = maxMessageBytes - 32
    package static let maxTransactions: Int = 65_536
    package static let maxOmmers: Int = 2
    package static let maxWithdrawals: Int = 1_024

    /// The maximum total size of a proposal's transactions.
    package static let maxProposedTransactionBytes: Int = 8 << 20
    /// The maximum size of a consensus message without those transactions.
    package static let maxEnvelopeBytes: Int = 1 << 20
    /// The maximum size of a proposal without its transactions. The other half of the envelope is for seals and
    /// certificates.
    package static let maxProposedHeaderBytes: Int = maxEnvelopeBytes / 2
    /// The maximum total size of the transactions in a block that this node builds. The whole block then stays within
    /// the 8 MiB of EIP-7934.
    package static let maxBuiltTransactionBytes: Int = maxProposedTransactionBytes - maxEnvelopeBytes

    /// The gas limit for which results and caches are sized, as on Sepolia. Blocks with more gas are still valid.
    package static let referenceGasLimit: UInt64 = 200_000_000
    /// The maximum size of such a block's logs or receipts as JSON. An empty log, the densest item, takes less than a
    /// byte per gas.
    package static let maxResultBytes: Int = Int(referenceGasLimit)
}

extension Block {
    /// Whether the block is within the limits of `eth` messages, so that peers can download it.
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
