package import Chain
package import DevP2P
package import Gossip
package import Primitives

/// A command that submits several transactions of the node's own user, as `EthCommand.submit` would one after the other. They
/// are checked together.
package struct SubmissionBatch: Sendable {
    package typealias Results = [Result<Hash32, PoolError>]

    package let transactions: [PooledTransaction]
    /// Whether the node accepted them before a restart. Then it keeps track of those that the pool refuses, too.
    package let isRestored: Bool
    /// Gets a result for each transaction. It gets nil if the node stops before, or if too many transactions wait for their check:
    /// then none was submitted, and single ones still have room.
    let receiver: ReplyTo<Results?>

    package init(_ transactions: [PooledTransaction], isRestored: Bool = false, _ receiver: ReplyTo<Results?>) {
        (self.transactions, self.isRestored, self.receiver) = (transactions, isRestored, receiver)
    }

    /// Divides transactions into parts that the queue of checks has room for, one at a time.
    package static func parts(of transactions: [PooledTransaction]) -> [[PooledTransaction]] {
        var parts: [[PooledTransaction]] = []
        var bytes: Int = 0
        for transaction in transactions {
            if parts.last.map({ $0.count >= 1_024 || bytes >= 4 << 20 }) ?? true {
                parts.append([])
                bytes = 0
            }
            parts[parts.count - 1].append(transaction)
            bytes += transaction.size
        }
        return parts
    }
}
