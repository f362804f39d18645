import StarlingBlocks
import StarlingPrimitives

/// The order in which a full pool evicts transactions: the lowest rank first.
///
/// Transactions that can't be included in the next block are evicted first. They cost nothing to make, since nobody
/// will pay for them, so they must not evict others ("DETER", Li et al., CCS 2021), neither with a nonce gap nor behind
/// a transaction that pays too little. Next are transactions beyond their sender's share of slots, so that a few large
/// senders can't evict many small ones; then lower prices; then later arrivals.
struct EvictionRank: Comparable, Sendable {
    /// Whether a transaction could be included in the next block, from worst to best.
    enum Standing: UInt8, Comparable, Sendable {
        /// It waits for an earlier nonce, or for balance.
        case queued
        /// Ready, but it or an earlier transaction of its sender doesn't pay the base fee, or the price of blob gas.
        case blocked
        /// It could be included in the next block.
        case includable

        static func < (left: Self, right: Self) -> Bool { left.rawValue < right.rawValue }
    }

    let standing: Standing
    let isWithinShare: Bool
    /// The price in wei. For an includable transaction this is the lowest tip among it and its sender's earlier ones,
    /// for a blocked one the lowest fee cap among them, and for a queued one its own tip.
    let price: UInt256
    let sequence: UInt64

    /// - Parameters:
    ///   - prefix: the sender's ready transactions up to this one; nil for a queued one.
    ///   - isWithinShare: whether it is in one of the slots that its sender keeps when the pool is full.
    init(_ transaction: Transaction, sequence: UInt64, prefix: ReadyPrefix?, isWithinShare: Bool, head: PoolHead) {
        let tip = prefix?.tip(at: head)
        standing = prefix == nil ? .queued : tip == nil ? .blocked : .includable
        price = tip ?? prefix?.minFee ?? transaction.effectiveTip(baseFee: head.baseFee) ?? transaction.maxFeePerGas
        self.isWithinShare = isWithinShare
        self.sequence = sequence
    }

    /// The rank of a new transaction that the next block could include.
    init(tip: UInt256, isWithinShare: Bool) {
        (standing, self.isWithinShare, price, sequence) = (.includable, isWithinShare, tip, .max)
    }

    static func < (left: Self, right: Self) -> Bool {
        if left.isOfOtherClass(than: right) { return left.isOfLowerClass(than: right) }
        if left.price != right.price { return left.price < right.price }
        return left.sequence > right.sequence
    }

    /// Whether a new transaction of this rank may evict one of rank `other`. It needs a better class (standing, then
    /// share), or a higher price in the same class.
    func outbids(_ other: Self) -> Bool {
        isOfOtherClass(than: other) ? other.isOfLowerClass(than: self) : price > other.price
    }

    private func isOfOtherClass(than other: Self) -> Bool {
        standing != other.standing || isWithinShare != other.isWithinShare
    }

    private func isOfLowerClass(than other: Self) -> Bool {
        standing != other.standing ? standing < other.standing : !isWithinShare && other.isWithinShare
    }
}
