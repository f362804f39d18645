public import Chain
public import Consensus
public import DevP2P
public import Gossip
public import Primitives

/// A command from the application to the node's chain.
public indirect enum EthCommand: Sendable {
    /// Submits a local transaction. The reply is its hash or the reason for its rejection; nil if the node stops first.
    case submit(PooledTransaction, ReplyTo<Result<Hash32, PoolError>?>)
    /// A request from a consensus engine outside the home loop, for example in another process. The reply is nil if the
    /// node stops before performing it.
    case request(ChainRequest, ReplyTo<ChainResponse?>)
    /// A call of one of the consensus engine's JSON-RPC methods (`ConsensusDriver.methods`).
    case call(ConsensusCall)
    /// Syncs to a block that isn't in the store, on a chain with an external fork choice source. The array has the
    /// payloads that the consensus client has supplied for that block and its ancestors, in ascending order.
    case follow(Hash32, [HandedBlock], ReplyTo<Void>)
}
