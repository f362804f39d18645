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
    /// Bodies and receipts were verified and stored by an import. Backfill finds them, indexes them and closes the gap.
    case historyStored
    /// From now on, the pool holds only the transactions of these senders.
    case allowSenders([Address])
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
    /// A transaction exceeded the time limit for building a block, and is left out of this node's blocks for a while.
    case transactionTimedOut(Hash32, sender: Address, retryAfter: Duration)
    /// Logs and state history are being indexed in the background. The last event has no blocks left.
    case indexing(blocksLeft: Int)
    case conflictingFinality(FinalityConflict)
    /// The consensus client has chosen a branch without a block that it had finalized.
    case finalizedBlockAbandoned(number: UInt64)
    /// A restored validator has the evidence that it is current.
    case signingResumed(head: UInt64)
}
