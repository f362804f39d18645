package import Consensus
package import DevP2P
package import Gossip
package import Primitives

/// A command to the chain. `EthNode` and the recorder switch over it exhaustively.
///
/// `EthCommand` is its public form, and documents the cases that both have.
package indirect enum ChainCommand: Sendable {
    case submit(Submission)
    case request(ChainRequest, ReplyTo<ChainResponse?>)
    case call(ConsensusCall)
    case follow(Hash32, [HandedBlock], ReplyTo<Void>)
    case development(DevelopmentCommand)
    /// An import has verified and stored bodies and receipts. Backfill then indexes them and closes the history gap.
    case historyStored
    /// Whether the disk has only the space left that following the head needs. Backfill pauses meanwhile.
    case diskLow(Bool)
    /// Restricts the pool to the transactions of these senders.
    case allowSenders([Address])
    /// Replies once more than this many transactions have become executable (`ReadyTransactions`), or the node stops.
    case awaitReady(after: UInt64, ReplyTo<Void>)
    /// The operator's override for a validator that waits before it signs.
    case resumeSigning(isForced: Bool, ReplyTo<SigningStatus>)
    /// Replaces the list of mined transactions that don't return to the pool if their blocks leave the chain.
    case dropOnReorganization([Hash32])
}

/// An event of the chain. The log, the simulator's scenarios and the recorder switch over it exhaustively.
package enum ChainEvent: Sendable {
    case chain(EthNodeEvent)
    case localTransactions(LocalTransactionReport)
    /// An external consensus plugin has failed or detached.
    case pluginFailed(ProgramFault)
    /// An event of any other consensus engine, of a type that only the engine knows.
    case engine(any Sendable)
    /// A command was ignored, because neither the chain nor its engine accepts its type.
    case unknownCommand(type: String)
    /// A transaction exceeded the time limit for building a block, and is excluded from this node's blocks until
    /// `retryAfter` has passed.
    case transactionTimedOut(Hash32, sender: Address, retryAfter: Duration)
    /// A peer's block exceeded the time limit for an import.
    case blockTimedOut(ImportTimeout)
    /// Logs and state history are being indexed in the background. The last event has no blocks left.
    case indexing(blocksLeft: Int)
    case conflictingFinality(FinalityConflict)
    /// The consensus client has chosen a branch that doesn't contain a block that it had finalized.
    case finalizedBlockAbandoned(number: UInt64)
    /// A suspended validator may sign again (see `SigningGate`).
    case signingResumed(head: UInt64)
}
