public import Chain
public import Consensus
public import DevP2P
public import Gossip
public import Primitives

/// A command of the program that runs the node to its chain.
public indirect enum EthCommand: Sendable {
    /// Submits a transaction of the node's own user. The reply is its hash, or the reason why it was refused; nil if
    /// the node stops before.
    case submit(PooledTransaction, ReplyTo<Result<Hash32, PoolError>?>)
    /// A request of a consensus outside the node's home loop, for instance in another process. The reply is nil if
    /// the node stops before the request is carried out.
    case request(ChainRequest, ReplyTo<ChainResponse?>)
    /// A call of one of the methods that the consensus offers to the operator (`ConsensusDriver.methods`).
    case call(ConsensusCall)
    /// Follows the chain that leads to a block which isn't in the store, on a chain whose blocks are decided elsewhere. The
    /// blocks are that one and its ancestors, ascending, as far as the consensus outside the node has handed them over.
    case follow(Hash32, [HandedBlock], ReplyTo<Void>)
}
