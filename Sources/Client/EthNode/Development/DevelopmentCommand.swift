package import StarlingDevP2P
package import StarlingEngines
package import StarlingExecution
package import StarlingKeyValue
package import StarlingPrimitives
package import StarlingStorage

/// A command for a node whose consensus engine is `Development`. Other nodes reply nil.
package indirect enum DevelopmentCommand: Sendable {
    /// Removes all transactions from the pool.
    case clearPool(ReplyTo<Void?>)
    /// Removes some pooled or parked transactions.
    case remove(Set<Hash32>, ReplyTo<Void?>)
    /// Makes the pool check transactions against the chosen limits, instead of those that follow from the head.
    case setLimits(ChosenLimits, ReplyTo<Void?>)
    /// Changes the chain. The reply is nil if the node stops before that.
    case change(DevelopmentChange, ReplyTo<Result<DevelopmentResult, ExecutionError>?>)
}

/// A change of a development chain that the rules of other chains don't allow.
package enum DevelopmentChange: Sendable {
    /// Mines one block on the head.
    case mine(MiningPlan)
    /// Mines one block on a private view of the chain, and leaves the chain itself unchanged.
    case preview(MiningPlan)
    /// Mines a run of empty blocks, `interval` seconds apart. The head must be an empty block, whose fields they inherit.
    case mineEmpty(count: UInt64, interval: UInt64)
    /// Overwrites accounts in the head state with those of a dump.
    case load(StateDump)
    /// Modifies accounts in the head state. The next block builds on the result.
    case amend([AccountChange])
    /// Restores the whole chain from a snapshot of its store.
    case restore(any KeyValueReader)
    /// Rewinds to an earlier block, and discards the transactions of later ones.
    case rewind(Hash32)
    /// Resets the chain to its genesis block.
    case restart
}

/// The result of a `DevelopmentChange`.
package struct DevelopmentResult: Sendable {
    /// The head after the change.
    package let head: ChainHead
    /// The transactions of the block that was mined.
    package var mined: [IncludedTransaction] = []
    /// The candidates that couldn't be executed in that block.
    package var skipped: [SkippedTransaction] = []
    /// For `preview`: the view, whose head is the new block.
    package var preview: ChainStore?
}
