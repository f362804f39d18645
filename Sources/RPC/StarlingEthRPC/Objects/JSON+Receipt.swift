package import Chain
import EVM
import Primitives
package import StarlingJSONRPC

extension JSON {
    /// The result of eth_getBlockReceipts. There is one receipt for each transaction.
    ///
    /// - Complexity: recovers the sender of each transaction, some 40 microseconds each.
    package static func receipts(_ receipts: [Receipt], of block: Block, config: ChainConfig) -> [JSON] {
        block.transactions.indices.map { receipt(receipts, at: $0, of: block, config: config) }
    }

    /// One receipt of a block. The receipts before it are needed for its own gas and the indexes of its logs.
    static func receipt(_ receipts: [Receipt], at index: Int, of block: Block, config: ChainConfig) -> JSON {
        let position = TransactionPosition(block: block, index: index)
        let (receipt, transaction) = (receipts[index], block.transactions[index])
        let before = index > 0 ? receipts[index - 1].cumulativeGasUsed : 0
        let header = block.header
        let isOld = config.fork(number: header.number, time: header.timestamp) < .homestead
        let sender = (try? transaction.sender(allowsHighS: isOld)) ?? transaction.unsignedSender
        let firstLog = receipts[..<index].reduce(0) { $0 + $1.logs.count }
        var members = [
            Member("blockHash", .data(block.hash)),
            Member("blockNumber", .quantity(header.number)),
            Member("transactionHash", .data(transaction.hash)),
            Member("transactionIndex", .quantity(index)),
            Member("from", .optional(sender) { .data($0) }),
            Member("to", .optional(transaction.to) { .data($0) }),
            Member("gasUsed", .quantity(receipt.cumulativeGasUsed &- before)),
            Member("cumulativeGasUsed", .quantity(receipt.cumulativeGasUsed)),
            Member("contractAddress", created(by: transaction, sender)),
            Member(
                "logs",
                .array(receipt.logs.enumerated().map { offset, entry in log(entry, firstLog + offset, in: position) })),
            Member("logsBloom", .data(receipt.bloom)),
            Member("type", .quantity(UInt64(receipt.type))),
            Member("effectiveGasPrice", .quantity(transaction.gasPrice(baseFee: header.baseFeePerGas))),
        ]
        switch receipt.status {
        case .failed: members.append("status", "0x0")
        case .succeeded: members.append("status", "0x1")
        case .root(let root): members.append("root", .data(root))
        }
        if transaction.type == .blob {
            members.append("blobGasUsed", .quantity(transaction.blobGas))
            if let price = BlobGas.price(of: header, config: config) {
                members.append("blobGasPrice", .quantity(price))
            }
        }
        return .object(members)
    }

    /// The logs of a block that match a filter.
    package static func logs(_ receipts: [Receipt], of block: Block, matching filter: LogFilter) -> [JSON] {
        var found: [JSON] = []
        var number = 0
        for (index, receipt) in receipts.enumerated() {
            for entry in receipt.logs {
                if filter.matches(entry) {
                    found.append(log(entry, number, in: TransactionPosition(block: block, index: index)))
                }
                number += 1
            }
        }
        return found
    }

    static func log(_ log: Log, _ index: Int, in position: TransactionPosition) -> JSON {
        let block = position.block
        return [
            "address": .data(log.address), "topics": .array(log.topics.map { .data($0) }), "data": .data(log.data),
            "blockNumber": .quantity(block.number), "transactionHash": .data(block.transactions[position.index].hash),
            "transactionIndex": .quantity(position.index), "blockHash": .data(block.hash),
            "blockTimestamp": .quantity(block.header.timestamp), "logIndex": .quantity(index), "removed": false,
        ]
    }

    /// The address of the contract that the transaction created.
    private static func created(by transaction: Transaction, _ sender: Address?) -> JSON {
        guard transaction.to == nil, let sender else { return .null }
        return .data(Address(ofContractBy: sender, nonce: transaction.nonce))
    }
}
