package import StarlingBlocks

/// A receipt with the values that depend on the earlier receipts of its block.
package struct IndexedReceipt: Hashable, Sendable {
    package let receipt: Receipt
    /// The gas that this transaction alone used.
    package let gasUsed: UInt64
    /// The index of the receipt's first log among the logs of the block.
    package let firstLogIndex: Int

    /// - Parameter gasBefore: the cumulative gas of the previous receipt; 0 for the first.
    init(_ receipt: Receipt, gasBefore: UInt64, firstLogIndex: Int) {
        self.receipt = receipt
        gasUsed = receipt.cumulativeGasUsed &- gasBefore
        self.firstLogIndex = firstLogIndex
    }

    /// Indexes all receipts of a block.
    package static func all(_ receipts: [Receipt]) -> [IndexedReceipt] {
        var (gas, logCount): (UInt64, Int) = (0, 0)
        return receipts.map { receipt in
            defer { (gas, logCount) = (receipt.cumulativeGasUsed, logCount + receipt.logs.count) }
            return IndexedReceipt(receipt, gasBefore: gas, firstLogIndex: logCount)
        }
    }
}
