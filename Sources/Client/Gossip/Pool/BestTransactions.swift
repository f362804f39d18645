import StarlingBlocks
package import StarlingPrimitives
import StarlingSansIO

/// Iterates over a pool's ready transactions by descending tip, those of one sender in the order of their nonces.
///
/// The order depends only on the tips and the order of arrival.
package struct BestTransactions: Sequence, IteratorProtocol, Sendable {
    private struct Rank: Comparable, Sendable {
        let tip: UInt256
        let sequence: UInt64

        /// The heap returns the lowest rank first, so the highest tip is the lowest rank.
        static func < (left: Self, right: Self) -> Bool {
            left.tip != right.tip ? left.tip > right.tip : left.sequence < right.sequence
        }
    }

    private let baseFee: UInt256?
    private let blobBaseFee: UInt256?
    private var rest: [Address: ArraySlice<PoolEntry>] = [:]
    private var heads = KeyedHeap<Address, Rank>()

    init(_ senders: some Sequence<ArraySlice<PoolEntry>>, baseFee: UInt256?, blobBaseFee: UInt256?) {
        self.baseFee = baseFee
        self.blobBaseFee = blobBaseFee
        for ready in senders { offer(ready) }
    }

    /// Returns the transaction with the highest tip among the next ones of all senders; nil at the end.
    package mutating func next() -> PoolEntry? {
        guard let sender = heads.lowest?.key, let ready = rest[sender], let transaction = ready.first else {
            return nil
        }
        heads.set(sender, to: nil)
        rest[sender] = nil
        offer(ready.dropFirst())
        return transaction
    }

    /// Skips the remaining transactions of a sender, after one of them could not be executed.
    package mutating func skip(_ sender: Address) {
        heads.set(sender, to: nil)
        rest[sender] = nil
    }

    /// Returns the transactions to fill a block with; see `TransactionPool.candidates`.
    consuming func candidates(gasLimit: UInt64, minGas: UInt64, spare: Int) -> [PoolEntry] {
        let limit = Int(clamping: gasLimit / minGas).addingReportingOverflow(spare)
        var candidates: [PoolEntry] = []
        while candidates.count < (limit.overflow ? .max : limit.partialValue), let next = next() {
            // Each transaction before this one uses at least `minGas`.
            let used = UInt64(Swift.max(0, candidates.count - spare)) * minGas
            if used <= gasLimit, next.transaction.gasLimit <= gasLimit - used {
                candidates.append(next)
            } else {
                skip(next.sender)
            }
        }
        return candidates
    }

    private mutating func offer(_ ready: ArraySlice<PoolEntry>) {
        guard let first = ready.first, let tip = first.transaction.effectiveTip(baseFee: baseFee) else { return }
        if let blobBaseFee, let blobFee = first.transaction.maxFeePerBlobGas, blobFee < blobBaseFee { return }
        rest[first.sender] = ready
        heads.set(first.sender, to: Rank(tip: tip, sequence: first.sequence))
    }
}
