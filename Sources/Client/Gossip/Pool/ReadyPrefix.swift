import StarlingBlocks
import StarlingPrimitives

/// The sums and minima over a sender's ready transactions, from the first one up to some nonce.
///
/// A transaction can't be included before its sender's earlier ones, so its effective price is at most that of the
/// cheapest of them. Fee caps and tip are stored separately, so a new base fee requires no recomputation.
struct ReadyPrefix: Sendable {
    /// The maximum that they can cost the sender, in wei.
    private(set) var cost = UInt256.zero
    private(set) var bytes = 0
    /// The lowest maximum fee, in wei.
    private(set) var minFee = UInt256.max
    private var minTip = UInt256.max
    /// The lowest maximum fee per unit of blob gas, in wei; the maximum without blobs.
    private var minBlobFee = UInt256.max

    /// The prefix with one more transaction; nil if the cost exceeds 256 bits.
    func adding(_ transaction: Transaction, cost added: UInt256) -> ReadyPrefix? {
        guard let sum = cost.adding(added) else { return nil }
        var longer = self
        longer.cost = sum
        longer.bytes += transaction.size
        longer.minFee = min(minFee, transaction.maxFeePerGas)
        longer.minTip = min(minTip, transaction.maxPriorityFeePerGas)
        if let blobFee = transaction.maxFeePerBlobGas { longer.minBlobFee = min(minBlobFee, blobFee) }
        return longer
    }

    /// The lowest tip per unit of gas among them, in wei. Nil if one of them doesn't pay the next block's base fee, or its price
    /// of blob gas: then the last one can't be included.
    func tip(at head: PoolHead) -> UInt256? {
        guard head.blobBaseFee.map({ $0 <= minBlobFee }) ?? true else { return nil }
        guard let baseFee = head.baseFee else { return minFee }
        return minFee.subtracting(baseFee).map { min(minTip, $0) }
    }
}
