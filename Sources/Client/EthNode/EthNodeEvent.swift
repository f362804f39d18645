public import Primitives
public import SansIO
public import Storage
public import Sync

/// An event of a chain, for the operator and for programs.
public enum EthNodeEvent: Sendable {
    /// The head of the chain has changed. `dropped` blocks have left the canonical chain.
    case newHead(ChainHead, dropped: Int)
    case sealed(ChainHead, transactions: Int, inTurn: Bool)
    /// This node may make a block, but has failed to. It tries again.
    case sealingFailed(String)
    /// A block has arrived by `blocks/1`, or was committed by the consensus of this node.
    case blockArrived(hash: Hash32, number: UInt64, at: Instant, sealedHere: Bool)
    case blockRejected(number: UInt64, hash: Hash32, why: String)
    /// All headers that lead to this trusted block are here.
    case trustedHead(number: UInt64, hash: Hash32)
    /// A trusted block can't be followed, with the reason.
    case trustFailed(String)
    case syncStarted(target: UInt64)
    /// How far a download is, every few seconds for each kind of data.
    case syncProgress(SyncPhase)
    case syncFinished(number: UInt64)
    /// The state after this block has come from peers.
    case stateFetched(number: UInt64)
    /// The state can't follow the chain to its head, with the reason.
    case stateStopped(String)
    /// A block can't be stored, because the disk failed.
    case failed(String)
}
