package import StarlingBlocks
public import StarlingDevP2P
import StarlingEngines
package import StarlingGossip
public import StarlingNodeCore
import StarlingSansIO
public import StarlingStorage
public import StarlingSync

/// A summary of a chain that is cheap to read, for callers that poll many nodes, such as simulations.
public struct ChainStatus: Sendable {
    /// The newest block of the canonical chain.
    public let head: ChainHead
    /// The number of pooled transactions that are executable now.
    public let pendingCount: Int
    /// The number of pooled transactions that aren't executable yet, or whose senders' accounts aren't known.
    public let queuedCount: Int
    /// The progress of the download; nil while the node follows the head of the chain.
    public let sync: DownloadProgress?
}

/// The status of a peer's chain.
public struct ChainPeerStatus: Sendable {
    /// The newest block that the peer has announced.
    public let head: PeerHead?
    /// Statistics of the peer's responses to the requests of downloads; nil before the first request.
    public let responses: ResponseRecord?
    /// What the peer is asked for.
    package var downloads: [PeerDownload] = []
}

/// The state of a node's chain: the part that `EthNode` adds to a `NodeSnapshot`.
public struct ChainSnapshot: Sendable {
    /// The head, the pool size and the sync progress.
    public package(set) var status: ChainStatus
    /// The newest block that the consensus has declared final; nil if there is none.
    package var finalized: ChainHead?
    /// Imports and reorganizations since the node started.
    package var activity = ChainActivity()
    /// The arrivals of the latest blocks, the newest last. A block without a source was produced by this node.
    package var arrivals: [BlockArrival] = []
    /// A hard fork that other nodes advertise and this node's configuration lacks; nil if there is none.
    public package(set) var unknownFork: UnknownFork?
    /// The warning that the consensus client expects a different hard fork. The RPC server sets it.
    package var forkMismatch: String?
    /// The error about conflicting final blocks, and the Unix time at which it ends. Their metric lasts until a restart.
    var conflict: (text: String, until: Instant)?
    /// The peers with an open session of one of the chain's capabilities.
    public package(set) var peers: [ConnectionID: ChainPeerStatus] = [:]
    /// The progress of history backfill; nil once all blocks that peers offer have been downloaded.
    public package(set) var bodies: DownloadProgress?
    /// The current stage of the sync, and what it waits for.
    package var sync = SyncStatus()
    /// The estimated sync progress, even if no download is running; nil if the node appears synced. The target may be a peer's claim.
    package var behind: DownloadProgress?
    /// Whether the node executes blocks, and so needs the head's state.
    package var isExecuting: Bool = false
    /// The number of the block that the state has reached; nil if there is no state.
    package var stateBlock: UInt64?
    /// The running downloads, one for each kind of data.
    public package(set) var phases: [SyncPhase] = []
    /// Statistics of parked, deferred, stalled and dropped transactions (see `Transactions`).
    package var transactions = TransactionActivity()
    /// The chain's inputs to stall diagnosis. `StandstillWatch` adds those of the rest of the node.
    package var stallFacts = Standstill.Facts()

    package init(status: ChainStatus) { self.status = status }
}

extension NodeSnapshot {
    /// The state of the node's chain; nil if it has none.
    public package(set) var chain: ChainSnapshot? {
        get { self[ChainSnapshot.self] }
        set { self[ChainSnapshot.self] = newValue }
    }
}

extension EthNode: EventSource {
    public typealias Event = EthNodeEvent

    /// The name under which the chain receives commands and emits events.
    package static let name: CapabilityName = builtIn[0]

    public static var eventName: CapabilityName { name }
}

// Read access to a running chain, for other modules.
extension EthNode {
    /// The head, the pool size and the sync progress.
    ///
    /// - Complexity: O(1)
    public var status: ChainStatus {
        ChainStatus(
            head: chain.head, pendingCount: transactions.pool.readyCount,
            queuedCount: transactions.pool.queuedCount + transactions.pool.uncheckedCount,
            sync: sync.plan.status.progress)
    }

    /// The current state of the chain.
    ///
    /// - Complexity: O(peers + arrivals). There are at most 1,024 arrivals.
    public var snapshot: ChainSnapshot {
        var snapshot = ChainSnapshot(status: status)
        snapshot.finalized = chain.tip.finality.finalized
        snapshot.conflict = chain.conflictReport(sync.downloads.blocks, node)
        snapshot.isExecuting = configuration.executor != nil
        snapshot.stateBlock = chain.state.block?.number
        snapshot.activity = chain.activity
        snapshot.arrivals = blockArrivals
        for peer in node.members { snapshot.peers[peer.connection] = status(of: peer) }
        snapshot.bodies = sync.plan.status.history
        snapshot.sync = sync.plan.status
        snapshot.behind = sync.plan.status.estimatedProgress(sync.downloads, head: chain.head, node)
        snapshot.phases = sync.report.phases(now: node.now)
        snapshot.unknownFork = node.unknownFork
        snapshot.transactions = TransactionActivity(transactions)
        snapshot.stallFacts = standstillFacts(unixTime: node.unixTime.unixSeconds)
        return snapshot
    }

    public var snapshotPart: (any Sendable)? { snapshot }

    /// Returns the status of a peer's chain, which is empty if the peer has no open session.
    public func status(of peer: Peer) -> ChainPeerStatus {
        var status = ChainPeerStatus(
            head: sync.downloads.blocks.head(of: peer), responses: sync.downloads.responses(of: peer))
        status.downloads = sync.downloads.downloads(of: peer, now: node.now)
        return status
    }

    /// The chain on disk. Don't read it on the node's home loop.
    public var chainStore: ChainStore { chain.store }

    /// The most recent invalid blocks, the newest last.
    package var badBlocks: [Block] { chain.badBlocks.blocks }

    /// The most recent trusted chains that turned out to contain an invalid block.
    package var invalidChains: [InvalidChain] { chain.badBlocks.chains }

    /// The transaction pool.
    ///
    /// Don't keep this value: as long as a copy exists, the next change copies the whole pool.
    package var transactionPool: TransactionPool { transactions.pool }

    /// The pool's candidates for the next block. Together they exceed the block gas limit, because some may fail.
    package var candidates: [PoolEntry] {
        transactions.pool.candidates(baseFee: transactions.pool.head.baseFee, gasLimit: chain.head.header.gasLimit)
    }

    /// The arrivals of the latest blocks, the newest last. A block without a source was produced by this node.
    package var blockArrivals: [BlockArrival] { node.blockArrivals }

    /// The names of the capabilities that every chain has.
    public static var builtIn: [CapabilityName] {
        (EthSessions.descriptors + BlockGossip.descriptors + TxIDsCapability.descriptors).map(\.name)
    }
}
