package import StarlingBlocks
package import StarlingJSONRPC
package import StarlingPrimitives

// The objects of `JSONWriter` as `JSON` trees, for results that embed or extend them.
extension JSON {
    package static func header(_ header: Header) -> JSON { .written { $0.header(header) } }

    /// A block that isn't read from the database.
    ///
    /// - Parameters:
    ///   - isFull: whether transactions are objects; otherwise they are hashes.
    ///   - totalDifficulty: omitted if nil.
    ///   - senders: the sender of each transaction, used only with `isFull`. If nil, they are recovered from the
    ///     signatures, which takes about 40 microseconds each.
    package static func block(
        _ block: Block, isFull: Bool, totalDifficulty: UInt256?, senders: [Address]? = nil, config: ChainConfig
    ) -> JSON {
        let shown: [Address?]? =
            isFull ? senders ?? block.transactions.map { $0.recoverSender(in: block.header, config: config) } : nil
        return .written { $0.block(block, totalDifficulty: totalDifficulty, senders: shown) }
    }

    /// - Parameter position: nil for a transaction in the pool.
    package static func transaction(
        _ transaction: Transaction, in position: TransactionPosition?, sender: Address?
    ) -> JSON {
        .written { $0.transaction(transaction, in: position, sender: sender) }
    }

    package static func unsigned(_ transaction: Transaction) -> JSON { .written { $0.unsigned(transaction) } }

    package static func withdrawal(_ withdrawal: Withdrawal) -> JSON { .written { $0.withdrawal(withdrawal) } }

    static func accessListEntry(_ entry: AccessListEntry) -> JSON { .written { $0.accessListEntry(entry) } }

    static func log(_ log: Log, _ index: Int, in position: TransactionPosition) -> JSON {
        .written { $0.log(log, index, in: position) }
    }
}
