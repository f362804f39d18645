import StarlingBlocks
import StarlingJSONRPC
import StarlingPrimitives
import StarlingRLP

// Headers and blocks, with go-ethereum's member names.
extension JSONWriter {
    /// Writes the result of eth_getHeaderByNumber.
    mutating func header(_ header: Header) {
        beginObject()
        members(of: header, hash: header.hash)
        endObject()
    }

    /// Writes an ommer, as a block whose body is unknown.
    mutating func ommer(_ header: Header) {
        let block: Block = Block(header: header, body: BlockBody())
        beginObject()
        members(of: header, hash: block.hash)
        quantity("size", UInt64(block.rlp.count))
        beginArray("uncles")
        endArray()
        endObject()
    }

    /// Writes the result of eth_getBlockByNumber.
    ///
    /// - Parameters:
    ///   - totalDifficulty: omitted if nil.
    ///   - senders: the sender of each transaction. If nil, transactions are written as hashes instead of objects.
    mutating func block(_ block: Block, totalDifficulty: UInt256?, senders: [Address?]?) {
        beginObject()
        members(of: block.header, hash: block.hash)
        if let totalDifficulty { quantity("totalDifficulty", totalDifficulty) }
        quantity("size", UInt64(block.rlp.count))
        beginArray("transactions")
        for (index, entry) in block.transactions.enumerated() {
            if let senders {
                transaction(entry, in: TransactionPosition(block: block, index: index), sender: senders[index])
            } else {
                data(entry.hash)
            }
        }
        endArray()
        data("uncles", block.body.ommers.map(\.hash))
        if let withdrawals: [Withdrawal] = block.body.withdrawals {
            beginArray("withdrawals")
            for entry in withdrawals { withdrawal(entry) }
            endArray()
        }
        endObject()
    }

    mutating func withdrawal(_ withdrawal: Withdrawal) {
        beginObject()
        quantity("index", withdrawal.index)
        quantity("validatorIndex", withdrawal.validatorIndex)
        data("address", withdrawal.address)
        quantity("amount", withdrawal.amount)
        endObject()
    }

    private mutating func members(of header: Header, hash: Hash32) {
        quantity("number", header.number)
        data("hash", hash)
        data("parentHash", header.parentHash)
        data("nonce", withUnsafeBytes(of: header.nonce.bigEndian) { ArraySlice($0) })
        data("mixHash", header.mixHash)
        data("sha3Uncles", header.ommersHash)
        data("logsBloom", header.logsBloom)
        data("stateRoot", header.stateRoot)
        data("miner", header.beneficiary)
        quantity("difficulty", header.difficulty)
        data("extraData", header.extraData[...])
        quantity("gasLimit", header.gasLimit)
        quantity("gasUsed", header.gasUsed)
        quantity("timestamp", header.timestamp)
        data("transactionsRoot", header.transactionsRoot)
        data("receiptsRoot", header.receiptsRoot)
        if let fee = header.baseFeePerGas { quantity("baseFeePerGas", fee) }
        if let root = header.withdrawalsRoot { data("withdrawalsRoot", root) }
        if let gas = header.blobGasUsed { quantity("blobGasUsed", gas) }
        if let gas = header.excessBlobGas { quantity("excessBlobGas", gas) }
        if let root = header.parentBeaconBlockRoot { data("parentBeaconBlockRoot", root) }
        if let hash = header.requestsHash { data("requestsHash", hash) }
        if let hash = header.blockAccessListHash { data("blockAccessListHash", hash) }
        if let slot = header.slotNumber { quantity("slotNumber", slot) }
    }
}
