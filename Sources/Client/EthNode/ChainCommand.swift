public import StarlingBlocks
public import StarlingDevP2P
package import StarlingEngines
public import StarlingGossip
public import StarlingNodeCore
public import StarlingPrimitives

/// A command to the chain. `EthNode` and the recorder switch over it exhaustively.
package indirect enum ChainCommand: Sendable {
    case submit(Submission)
    /// A request from a consensus engine outside the home loop, for example in another process. The reply is nil if the
    /// node stops before performing it.
    case request(ChainRequest, ReplyTo<ChainResponse?>)
    /// A call of one of the consensus engine's JSON-RPC methods (`ConsensusDriver.methods`).
    case call(ConsensusCall)
    /// Syncs to a block that isn't in the store, on a chain with an external fork choice source. The array has the
    /// payloads that the consensus client has supplied for that block and its ancestors, in ascending order.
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

extension NodeInput {
    package static func chain(_ command: ChainCommand) -> NodeInput { .command(EthNode.name, command) }

    /// Submits a local transaction.
    ///
    /// - Parameter receiver: gets the transaction's hash or the reason for its rejection; nil if the node stops first.
    public static func submit(
        _ transaction: Transaction, _ receiver: ReplyTo<Result<Hash32, PoolError>?> = ReplyTo { _ in }
    ) -> NodeInput {
        .chain(.submit(Submission(PooledTransaction(transaction), receiver)))
    }
}
