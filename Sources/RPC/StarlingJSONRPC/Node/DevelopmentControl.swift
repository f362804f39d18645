package import Chain
package import Primitives

/// What the standard methods need of a development chain, which decides itself when to produce blocks.
package protocol DevelopmentControl: Sendable {
    /// The fields of the next block that the user has chosen.
    var nextBlock: BlockOverrides { get async }

    /// Adds a transaction to the pool, and mines it if automine is on.
    ///
    /// - Parameter sender: an impersonated account; nil for the account that has signed the transaction.
    func submit(_ transaction: PooledTransaction, from sender: Address?) async throws(RPCError) -> Hash32

    /// Makes an earlier block the head.
    func rewind(to hash: Hash32) async throws(RPCError)
}
