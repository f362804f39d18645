package import Chain
import Primitives

/// How full a block was and what its transactions paid: enough to tell whether it left out a transaction needlessly.
package struct BlockUsage: Sendable {
    private let baseFee: UInt256?
    private let blobBaseFee: UInt256?
    private let spareGas: UInt64
    private let spareBlobGas: UInt64
    private let transactions: [Transaction]

    /// - Parameter transactions: those of the block. If several blocks came at once, those of all of them.
    package init(_ header: Header, transactions: [Transaction], config: ChainConfig) {
        let blobs: BlobParameters? = BlobGas.parameters(at: header.timestamp, config: config)
        let maxBlobGas: UInt64 = (blobs?.max ?? 0) &* GasRules.gasPerBlob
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
}
