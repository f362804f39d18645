package import Chain
package import Primitives
package import StarlingJSONRPC

/// The block and index of a transaction.
package struct TransactionPosition {
    package let block: Block
    package let index: Int
}

extension JSON {
    /// The result of eth_getTransactionByHash.
    ///
    /// - Parameters:
    ///   - position: nil for a transaction in the pool.
    ///   - sender: nil if it isn't known; recovering it takes some 40 microseconds.
    package static func transaction(
        _ transaction: Transaction, in position: TransactionPosition?, sender: Address? = nil, config: ChainConfig
    ) -> JSON {
        let header = position?.block.header
        let isOld = header.map { config.fork(number: $0.number, time: $0.timestamp) < .homestead } ?? false
        let sender = sender ?? (try? transaction.sender(allowsHighS: isOld)) ?? transaction.unsignedSender
        var members = [
            Member("blockHash", .optional(position?.block.hash) { .data($0) }),
            Member("blockNumber", .optional(header?.number) { .quantity($0) }),
            Member("blockTimestamp", .optional(header?.timestamp) { .quantity($0) }),
            Member("transactionIndex", .optional(position?.index) { .quantity($0) }),
            Member("hash", .data(transaction.hash)),
            Member("from", .optional(sender) { .data($0) }),
        ]
        members += fields(of: transaction, gasPrice: gasPrice(of: transaction, header))
        members += signatureFields(of: transaction)
        return .object(members)
    }

    /// A transaction that nobody has signed.
    package static func unsigned(_ transaction: Transaction) -> JSON {
        .object(fields(of: transaction, gasPrice: transaction.maxFeePerGas))
    }

    /// What its sender decides.
    private static func fields(of transaction: Transaction, gasPrice: UInt256) -> [Member] {
        [
            Member("to", .optional(transaction.to) { .data($0) }),
            Member("input", .data(transaction.data)),
            Member("nonce", .quantity(transaction.nonce)),
            Member("value", .quantity(transaction.value)),
            Member("gas", .quantity(transaction.gasLimit)),
            Member("gasPrice", .quantity(gasPrice)),
        ] + typeFields(of: transaction)
    }

    /// The price that was paid; the maximum price for a transaction in the pool.
    private static func gasPrice(of transaction: Transaction, _ header: Header?) -> UInt256 {
        header.map { transaction.gasPrice(baseFee: $0.baseFeePerGas) } ?? transaction.maxFeePerGas
    }

    private static func typeFields(of transaction: Transaction) -> [Member] {
        var members = [Member("type", .quantity(UInt64(transaction.type.rawValue)))]
        if let chainID = transaction.chainID { members.append("chainId", .quantity(chainID)) }
        guard transaction.type != .legacy else { return members }
        members.append("accessList", .array(transaction.accessList.map(accessListEntry)))
        guard transaction.type != .accessList else { return members }
        members.append("maxFeePerGas", .quantity(transaction.maxFeePerGas))
        members.append("maxPriorityFeePerGas", .quantity(transaction.maxPriorityFeePerGas))
        if let fee = transaction.maxFeePerBlobGas {
            members.append("maxFeePerBlobGas", .quantity(fee))
            members.append("blobVersionedHashes", .array(transaction.blobHashes.map { .data($0) }))
        }
        if transaction.type == .setCode {
            members.append("authorizationList", .array(transaction.authorizations.map(authorization)))
        }
        return members
    }

    static func accessListEntry(_ entry: AccessListEntry) -> JSON {
        ["address": .data(entry.address), "storageKeys": .array(entry.storageKeys.map { .data($0) })]
    }

    private static func authorization(_ authorization: Authorization) -> JSON {
        [
            "chainId": .quantity(authorization.chainID), "address": .data(authorization.address),
            "nonce": .quantity(authorization.nonce), "yParity": .quantity(UInt64(authorization.yParity)),
            "r": .quantity(authorization.r), "s": .quantity(authorization.s),
        ]
    }

    private static func signatureFields(of transaction: Transaction) -> [Member] {
        guard let signature = SignatureFields(transaction) else { return [] }
        var members = [
            Member("v", .quantity(signature.v)), Member("r", .quantity(signature.r)),
            Member("s", .quantity(signature.s)),
        ]
        if transaction.type != .legacy { members.append("yParity", .quantity(signature.v)) }
        return members
    }
}
