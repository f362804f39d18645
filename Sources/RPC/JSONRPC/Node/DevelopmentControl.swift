package import StarlingBlocks
package import StarlingExecution
package import StarlingPrimitives
package import StarlingStorage

/// The interface between the standard methods and a development chain (`starling dev`), which mines its own blocks.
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

    /// A view of the chain in which that block has been mined. It holds a snapshot of the database.
    func pendingChain() async throws(RPCError) -> ChainStore

    /// Prints the `console.log` messages of a call.
    func report(_ console: ConsoleCalls)

    /// Adds a transaction to the pool, and mines it if automine is on.
    ///
    /// - Parameter sender: an impersonated account; nil for the account that has signed the transaction.
    func submit(_ transaction: PooledTransaction, from sender: Address?) async throws(RPCError) -> Hash32

    /// Submits signed transactions in order. They share the wait for the disk.
    func submit(all transactions: [PooledTransaction]) async -> [Result<Hash32, RPCError>]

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

extension RPCContext {
    /// Returns a context in which `selector` can be read. For a development chain's `pending`, that is a view whose head is the pending block.
    package func including(_ selector: BlockSelector) async throws(RPCError) -> RPCContext {
        guard selector == .pending, let development = node.development else { return self }
        var context = self
        context.chain = ChainReader(
            store: try await development.pendingChain(), config: chain.config, isExecuted: chain.isExecuted,
            author: chain.author, applications: chain.applications,
            allowsImpersonation: true)
        return context
    }

    /// An account's nonce after the pool's transactions; nil if the pool doesn't affect it.
    ///
    /// A development chain also counts the pending block's contract creations and authorizations (EIP-7702).
    package func pooledNonce(of address: Address) async throws(RPCError) -> UInt64? {
        let pooled = await node.nextNonce(of: address)
        guard let development = node.development, await !development.isAutomining,
            try await development.pendingBlock().transactions.contains(where: {
                pooled == nil || $0.transaction.type == .setCode
            })
        else { return pooled }
        return try await including(.pending).read { (chain) throws(RPCError) in
            max(pooled ?? 0, try chain.account(address, at: .pending).nonce)
        }
    }
}
