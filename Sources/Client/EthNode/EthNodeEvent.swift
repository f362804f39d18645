public import StarlingPrimitives
public import StarlingSansIO
public import StarlingStorage
public import StarlingSync

/// An event of a chain, for the log and for applications.
public enum EthNodeEvent: Sendable {
    /// The head of the chain has changed. `dropped` blocks have left the canonical chain.
    case newHead(ChainHead, dropped: Int)
    /// This node has produced a block.
    case sealed(ChainHead, transactions: Int, inTurn: Bool)
    /// This node has failed to produce a block and will retry, or has had to leave out transactions because the
    /// executor failed.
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
    /// The state can't advance to the head, or its download or execution has restarted. The string gives the reason.
    case stateStopped(String)
    /// A local failure, usually of the disk, while storing, indexing or pruning chain data.
    case failed(String)
}
