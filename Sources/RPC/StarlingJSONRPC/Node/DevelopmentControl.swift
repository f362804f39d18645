package import Chain
package import Execution
package import Primitives

/// What the standard methods need of a development chain, which decides itself when to produce blocks.
package protocol DevelopmentControl: Sendable {
    /// The fields of the next block, including those that the user has chosen.
    var nextBlock: BlockOverrides { get async }

    /// Whether each transaction is mined at once.
    var isAutomining: Bool { get async }

    /// The lowest gas price that the chain accepts, in wei; zero unless the user has set one.
    var minGasPrice: UInt256 { get async }

    /// The chain's rewinds, which filters and subscriptions follow.
    var rewinds: RewindLog { get }

    /// The block that would be mined now.
    func pendingBlock() async throws(RPCError) -> PendingBlock

    /// Adds a transaction to the pool, and mines it if automine is on.
    ///
    /// - Parameter sender: an impersonated account; nil for the account that has signed the transaction.
    func submit(_ transaction: PooledTransaction, from sender: Address?) async throws(RPCError) -> Hash32

    /// Makes an earlier block the head.
    func rewind(to hash: Hash32) async throws(RPCError)
}

/// The next block of a development chain, before it is executed.
package struct PendingBlock: Sendable {
    package let parent: Header
    package let fields: BlockOverrides
    /// The pool's candidates, in the order in which mining would try them.
    package var transactions: [RecoveredTransaction]

    package init(parent: Header, fields: BlockOverrides, transactions: [RecoveredTransaction]) {
        (self.parent, self.fields, self.transactions) = (parent, fields, transactions)
    }
}
