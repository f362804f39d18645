package import Chain
package import DevP2P
package import Gossip
package import Primitives

/// A command that submits several transactions of the node's own user, as `EthCommand.submit` would one after the other. They
/// are checked together.
package struct SubmissionBatch: Sendable {
    package typealias Results = [Result<Hash32, PoolError>]

    package let transactions: [PooledTransaction]
    /// Gets a result for each transaction. It gets nil if the node stops before, or if too many transactions wait for their check:
    /// then none was submitted, and single ones still have room.
    let receiver: ReplyTo<Results?>

    package init(_ transactions: [PooledTransaction], _ receiver: ReplyTo<Results?>) {
        (self.transactions, self.receiver) = (transactions, receiver)
    }
}
