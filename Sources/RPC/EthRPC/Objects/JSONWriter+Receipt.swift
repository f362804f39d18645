import StarlingBlocks
import StarlingEVM
import StarlingJSONRPC
import StarlingPrimitives
import StarlingStorage

extension JSONWriter {
    /// The usual size of a receipt with one log, in bytes.
    static let receiptBytes: Int = 1700

    /// Writes the result of eth_getTransactionReceipt.
    ///
    /// - Parameter sender: nil if the signature is invalid.
    mutating func receipt(
        _ indexed: IndexedReceipt, at position: TransactionPosition, sender: Address?, config: ChainConfig
    ) {
        let (receipt, transaction): (Receipt, Transaction) = (indexed.receipt, position.transaction)
        let recipient: Address? = transaction.to
        beginObject()
        data("blockHash", position.blockHash)
        quantity("blockNumber", position.header.number)
        data("transactionHash", transaction.hash)
        quantity("transactionIndex", UInt64(position.index))
        data("from", sender)
        data("to", recipient)
        quantity("gasUsed", indexed.gasUsed)
        quantity("cumulativeGasUsed", receipt.cumulativeGasUsed)
        let creator: Address? = recipient == nil ? sender : nil
        data("contractAddress", creator.map { Address(ofContractBy: $0, nonce: transaction.nonce) })
        beginArray("logs")
        for (offset, entry) in receipt.logs.enumerated() { log(entry, indexed.firstLogIndex + offset, in: position) }
        endArray()
        data("logsBloom", receipt.bloom)
        quantity("type", UInt64(receipt.type))
        quantity("effectiveGasPrice", transaction.gasPrice(baseFee: position.header.baseFeePerGas))
        switch receipt.status {
        case .failed: quantity("status", UInt64(0))
        case .succeeded: quantity("status", UInt64(1))
        case .root(let root): data("root", root)
        }
        if transaction.type == .blob {
            quantity("blobGasUsed", transaction.blobGas)
            if let price = BlobGas.price(of: position.header, config: config) { quantity("blobGasPrice", price) }
        }
        endObject()
    }

    /// Writes the receipts of the transactions at these indices as an array. `receipts` and `senders` are those of the whole block.
    mutating func receipts(
        _ receipts: [IndexedReceipt], at indices: [Int], of block: Block, senders: [Address?], config: ChainConfig
    ) {
        beginArray()
        for index in indices {
            let position: TransactionPosition = TransactionPosition(block: block, index: index)
            receipt(receipts[index], at: position, sender: senders[index], config: config)
        }
        endArray()
    }

    /// Writes a log as eth_getLogs returns it.
    ///
    /// - Parameters:
    ///   - index: the log's index among the logs of the block.
    ///   - isRemoved: whether a reorganization has removed the block from the canonical chain.
    mutating func log(_ log: Log, _ index: Int, in position: TransactionPosition, isRemoved: Bool = false) {
        beginObject()
        data("address", log.address)
        data("topics", log.topics)
        data("data", log.data[...])
        quantity("blockNumber", position.header.number)
        data("transactionHash", position.transaction.hash)
        quantity("transactionIndex", UInt64(position.index))
        data("blockHash", position.blockHash)
        quantity("blockTimestamp", position.header.timestamp)
        quantity("logIndex", UInt64(index))
        bool("removed", isRemoved)
        endObject()
    }
}
