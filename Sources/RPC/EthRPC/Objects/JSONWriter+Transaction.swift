import StarlingBlocks
import StarlingJSONRPC
import StarlingPrimitives

extension JSONWriter {
    /// Writes the result of eth_getTransactionByHash.
    ///
    /// - Parameters:
    ///   - position: nil for a transaction in the pool, whose `gasPrice` is its maximum price.
    ///   - sender: nil if the signature is invalid.
    mutating func transaction(_ transaction: Transaction, in position: TransactionPosition?, sender: Address?) {
        let header: Header? = position?.header
        beginObject()
        data("blockHash", position?.blockHash)
        quantity("blockNumber", header?.number)
        quantity("blockTimestamp", header?.timestamp)
        quantity("transactionIndex", position.map { UInt64($0.index) })
        data("hash", transaction.hash)
        data("from", sender)
        signedMembers(of: transaction, gasPrice: transaction.gasPrice(baseFee: header?.baseFeePerGas))
        if let signature: SignatureFields = SignatureFields(transaction) {
            quantity("v", signature.v)
            quantity("r", signature.r)
            quantity("s", signature.s)
            if transaction.type != .legacy { quantity("yParity", signature.v) }
        }
        endObject()
    }

    /// Writes an unsigned transaction.
    mutating func unsigned(_ transaction: Transaction) {
        beginObject()
        signedMembers(of: transaction, gasPrice: transaction.maxFeePerGas)
        endObject()
    }

    mutating func accessListEntry(_ entry: AccessListEntry) {
        beginObject()
        data("address", entry.address)
        data("storageKeys", entry.storageKeys)
        endObject()
    }

    /// Writes the fields that a signature covers.
    private mutating func signedMembers(of transaction: Transaction, gasPrice: UInt256) {
        data("to", transaction.to)
        data("input", transaction.data)
        quantity("nonce", transaction.nonce)
        quantity("value", transaction.value)
        quantity("gas", transaction.gasLimit)
        quantity("gasPrice", gasPrice)
        quantity("type", UInt64(transaction.type.rawValue))
        if let chainID: UInt64 = transaction.chainID { quantity("chainId", chainID) }
        guard transaction.type != .legacy else { return }
        beginArray("accessList")
        for entry in transaction.accessList { accessListEntry(entry) }
        endArray()
        guard transaction.type != .accessList else { return }
        quantity("maxFeePerGas", transaction.maxFeePerGas)
        quantity("maxPriorityFeePerGas", transaction.maxPriorityFeePerGas)
        if let fee: UInt256 = transaction.maxFeePerBlobGas {
            quantity("maxFeePerBlobGas", fee)
            data("blobVersionedHashes", transaction.blobHashes)
        }
        guard transaction.type == .setCode else { return }
        beginArray("authorizationList")
        for entry in transaction.authorizations { authorization(entry) }
        endArray()
    }

    private mutating func authorization(_ authorization: Authorization) {
        beginObject()
        quantity("chainId", authorization.chainID)
        data("address", authorization.address)
        quantity("nonce", authorization.nonce)
        quantity("yParity", UInt64(authorization.yParity))
        quantity("r", authorization.r)
        quantity("s", authorization.s)
        endObject()
    }
}
