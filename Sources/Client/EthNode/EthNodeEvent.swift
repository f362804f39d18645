public import Primitives
public import SansIO
public import Storage
public import Sync

/// An event of a chain, for the log and for applications.
public enum EthNodeEvent: Sendable {
    /// The head of the chain has changed. `dropped` blocks have left the canonical chain.
    case newHead(ChainHead, dropped: Int)
    case sealed(ChainHead, transactions: Int, inTurn: Bool)
    /// This node has failed to produce a block, and will retry.
    case sealingFailed(String)
    /// A block has arrived over `blocks/1` or `st.piece/1`, or was committed by this node's consensus engine.
    case blockArrived(hash: Hash32, number: UInt64, at: Instant, sealedHere: Bool)
    case blockRejected(number: UInt64, hash: Hash32, why: String)
    /// All headers up to this trusted block have been downloaded.
    case trustedHead(number: UInt64, hash: Hash32)
    /// A trusted block can't be followed, with the reason.
    case trustFailed(String)
    case syncStarted(target: UInt64)
    /// The progress of a download, emitted every few seconds for each kind of data.
    case syncProgress(SyncPhase)
    case syncFinished(number: UInt64)
    /// The state of this block has been downloaded.
    case stateFetched(number: UInt64)
    /// The state can't follow the chain to its head, with the reason.
    case stateStopped(String)
    /// A block can't be stored, because the disk failed.
    case failed(String)
}
