package import StarlingBlocks
import StarlingJSONRPC
import StarlingPrimitives
import StarlingStorage

/// The block and index of a transaction.
package struct TransactionPosition {
    let transaction: Transaction
    let index: Int
    let blockHash: Hash32
    let header: Header

    package init(block: Block, index: Int) {
        (transaction, self.index, blockHash, header) = (block.transactions[index], index, block.hash, block.header)
    }

    init(_ log: LocatedLog, in blockHash: Hash32, _ header: Header) {
        transaction = log.transaction
        index = log.transactionIndex
        self.blockHash = blockHash
        self.header = header
    }

    init(_ mined: MinedTransaction) {
        (transaction, index, blockHash, header) = (mined.transaction, mined.index, mined.block.hash, mined.header)
    }
}
