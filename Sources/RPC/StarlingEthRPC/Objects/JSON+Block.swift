package import Chain
package import Primitives
import RLP
package import StarlingJSONRPC

extension JSON {
    /// The fields of a header with go-ethereum's names.
    private static func fields(of header: Header) -> [Member] {
        var fields: [Member] = [
            Member("number", .quantity(header.number)), Member("hash", .data(header.hash)),
            Member("parentHash", .data(header.parentHash)),
            Member("nonce", .data((0..<8).map { UInt8(truncatingIfNeeded: header.nonce >> (56 - 8 * UInt64($0))) })),
            Member("mixHash", .data(header.mixHash)),
            Member("sha3Uncles", .data(header.ommersHash)),
            Member("logsBloom", .data(header.logsBloom)),
            Member("stateRoot", .data(header.stateRoot)),
            Member("miner", .data(header.beneficiary)),
            Member("difficulty", .quantity(header.difficulty)),
            Member("extraData", .data(header.extraData)),
            Member("gasLimit", .quantity(header.gasLimit)),
            Member("gasUsed", .quantity(header.gasUsed)),
            Member("timestamp", .quantity(header.timestamp)),
            Member("transactionsRoot", .data(header.transactionsRoot)),
            Member("receiptsRoot", .data(header.receiptsRoot)),
        ]
        if let fee = header.baseFeePerGas { fields.append("baseFeePerGas", .quantity(fee)) }
        if let root = header.withdrawalsRoot { fields.append("withdrawalsRoot", .data(root)) }
        if let gas = header.blobGasUsed { fields.append("blobGasUsed", .quantity(gas)) }
        if let gas = header.excessBlobGas { fields.append("excessBlobGas", .quantity(gas)) }
        if let root = header.parentBeaconBlockRoot { fields.append("parentBeaconBlockRoot", .data(root)) }
        if let hash = header.requestsHash { fields.append("requestsHash", .data(hash)) }
        if let hash = header.blockAccessListHash { fields.append("blockAccessListHash", .data(hash)) }
        if let slot = header.slotNumber { fields.append("slotNumber", .quantity(slot)) }
        return fields
    }

    /// The result of eth_getHeaderByNumber.
    package static func header(_ header: Header) -> JSON { .object(fields(of: header)) }

    /// An ommer, as a block whose body is unknown.
    static func ommer(_ header: Header) -> JSON {
        let size = Block(header: header, body: BlockBody()).rlp.count
        return .object(fields(of: header) + [Member("size", .quantity(size)), Member("uncles", [])])
    }

    /// The result of eth_getBlockByNumber.
    ///
    /// - Parameters:
    ///   - isFull: whether transactions are objects; otherwise they are hashes.
    ///   - totalDifficulty: omitted if nil.
    ///   - senders: of all transactions, if their signatures don't say it.
    /// - Complexity: with `isFull`, recovers the sender of each transaction, some 40 microseconds each.
    package static func block(
        _ block: Block, isFull: Bool, totalDifficulty: UInt256?, senders: [Address]? = nil, config: ChainConfig
    ) -> JSON {
        var members = fields(of: block.header)
        if let totalDifficulty { members.append("totalDifficulty", .quantity(totalDifficulty)) }
        members.append("size", .quantity(block.rlp.count))
        let transactions: [JSON] = block.transactions.enumerated().map { index, transaction in
            isFull
                ? .transaction(
                    transaction, in: TransactionPosition(block: block, index: index), sender: senders?[index],
                    config: config)
                : .data(transaction.hash)
        }
        members.append("transactions", .array(transactions))
        members.append("uncles", .array(block.body.ommers.map { .data($0.hash) }))
        if let withdrawals = block.body.withdrawals {
            members.append("withdrawals", .array(withdrawals.map(withdrawal)))
        }
        return .object(members)
    }

    package static func withdrawal(_ withdrawal: Withdrawal) -> JSON {
        [
            "index": .quantity(withdrawal.index), "validatorIndex": .quantity(withdrawal.validatorIndex),
            "address": .data(withdrawal.address), "amount": .quantity(withdrawal.amount),
        ]
    }
}
