package import StarlingBlocks
import StarlingPrimitives
package import StarlingSansIO

/// How full a block was and what its transactions paid: enough to tell whether it left out a transaction needlessly.
package struct BlockUsage: Sendable {
    /// The gas that a validator executes well within its time limit for building a block.
    private static let quickGas: UInt64 = 2_000_000
    /// The lowest limit that a built-in consensus puts on the size of a block's transactions.
    private static let smallestSizeLimit: Int = 256 << 10
    /// Transactions that arrive here this far apart are expected to reach the validators in the same order.
    private static let reorderingTime: Duration = .seconds(10)

    /// When the block's last transaction entered this node's pool; nil if it never did.
    package var lastArrival: Instant?
    /// The seconds until the next block, which a transition can change; nil if the consensus doesn't define them.
    package var nextPeriod: UInt64?
    private let gasUsed: UInt64
    private let bytes: Int
    private let baseFee: UInt256?
    private let blobBaseFee: UInt256?
    private let spareGas: UInt64
    private let spareBlobGas: UInt64
    private let transactions: [Transaction]

    /// - Parameter transactions: the block's transactions, or those of all blocks if several arrived at once.
    package init(_ header: Header, transactions: [Transaction], config: ChainConfig) {
        let blobs: BlobParameters? = BlobGas.parameters(at: header.timestamp, config: config)
        let maxBlobGas: UInt64 = (blobs?.max ?? 0) &* GasRules.gasPerBlob
        gasUsed = header.gasUsed
        bytes = transactions.reduce(0) { $0 + $1.size }
        baseFee = header.baseFeePerGas
        blobBaseFee = BlobGas.price(of: header, config: config)
        spareGas = header.gasLimit - min(header.gasUsed, header.gasLimit)
        spareBlobGas = maxBlobGas - min(header.blobGasUsed ?? 0, maxBlobGas)
        self.transactions = transactions
    }

    /// The lowest and the median tip in the block; nil if it is empty.
    ///
    /// - Complexity: O(n log n).
    var tips: (lowest: UInt256, median: UInt256)? {
        let tips: [UInt256] = transactions.compactMap { $0.effectiveTip(baseFee: baseFee) }.sorted()
        return tips.first.map { ($0, tips[tips.count / 2]) }
    }

    /// Returns the tip that a transaction would have paid in the block; nil if its fees or its blobs ruled it out.
    func tip(of transaction: Transaction) -> UInt256? {
        if let maxBlobFee = transaction.maxFeePerBlobGas {
            guard transaction.blobGas <= spareBlobGas, maxBlobFee >= blobBaseFee ?? .zero else { return nil }
        }
        return transaction.effectiveTip(baseFee: baseFee)
    }

    func hasSpareGas(for transaction: Transaction) -> Bool { transaction.gasLimit <= spareGas }

    /// Returns whether the proposer's limit on a block's size or build time can explain why a transaction was left out.
    ///
    /// Headers show neither limit. But proposers order transactions by tip and then by arrival, so there was time for
    /// this one if the block ends with a transaction that ranks lower.
    func mayHaveEnded(before entry: PoolEntry, tip: UInt256) -> Bool {
        guard let lastTip = transactions.last?.effectiveTip(baseFee: baseFee) else { return false }
        if bytes + entry.transaction.size > Self.smallestSizeLimit { return true }
        let isOlder = lastArrival.map { entry.added + Self.reorderingTime <= $0 } ?? false
        let wasOvertaken = tip > lastTip || tip == lastTip && isOlder
        return gasUsed > Self.quickGas && !wasOvertaken
    }
}
