import Chain
import Consensus
import DevP2P
import KeyValue
import Primitives
import SansIO
import Storage
import Sync

/// Gathers the facts for the sync planner (`SyncPlan`), and applies its decisions to the downloaders.
///
/// If the node can't verify a chain's seals, it first downloads the headers up to a trusted block. It then downloads
/// bodies, receipts and access lists concurrently, and imports blocks as the plan allows.
struct SyncCoordinator: Sendable {
    var trustedImport = TrustedImport()
    private var history: History
    var report = SyncReport()
    private(set) var plan = SyncPlan()
    private var clocks = SyncClocks()
    /// A copy of the history gaps in the store.
    var gaps: HistoryGaps
    /// Trusted blocks below this number are imported without their bodies. A plan only raises it; a reorganization lowers it.
    private var bodiesFrom: UInt64 = 0
    private let mergeBlock: UInt64
    /// Whether a job that indexes backfilled blocks is queued or running.
    private var isIndexing: Bool = false
    /// When to retry indexing after a disk failure.
    private var indexesAt: Instant?

    init(_ configuration: EthConfiguration, _ store: ChainStore, genesis: Hash32, head: ChainHead) throws(StorageError)
    {
        history = History(length: configuration.history, start: try store.historyStart())
        // Earlier releases could rewind the head into the pruned range.
        if history.start > head.number + 1 {
            try ChainHistory(store).repairPrunedRange()
            history.start = try store.historyStart()
        }
        let mayHaveGaps = configuration.trust != nil || configuration.executor == nil || history.start > 0
        gaps = mayHaveGaps ? try ChainHistory(store).adopt(head: head) : try ChainHistory(store).gaps() ?? HistoryGaps()
        mergeBlock = configuration.history == .max ? 0 : History.mergeBlock(ofGenesis: genesis)
    }

    /// When to plan again without any other input.
    var deadline: Instant? { .earliest(trustedImport.deadline, clocks.deadline, indexesAt) }

    /// The oldest block whose history is wanted. Blocks that the state still needs are kept.
    private func firstWanted(at last: UInt64, _ downloads: Downloads, _ chain: ChainQueue, _ node: ChainContext)
        -> UInt64
    {
        let executed: UInt64? = node.configuration.executor == nil ? nil : chain.state.block?.number
        // A state download may need the access lists of all blocks since it started.
        return history.first(at: min(last, downloads.states.downloader.since?.number ?? executed ?? last))
    }

    /// Makes a new plan, and applies it to the downloads of bodies and receipts.
    ///
    /// - Returns: whether the ranges to download have changed.
    mutating func replan(_ downloads: inout Downloads, _ chain: ChainQueue, _ node: inout ChainContext) -> Bool {
        let facts = facts(downloads, chain, node)
        clocks.update(facts, now: node.now)
        plan = SyncPlan(facts, clocks)
        var hasChanged = downloads.backfill.setRange(plan.backfill, now: node.now)
        if chain.head.header.blockAccessListHash != nil, facts.isExecuting, facts.state == .atHead,
            downloads.oldAccessLists.update(head: facts.head, floor: facts.historyFloor, now: node.now)
        {
            hasChanged = true
        }
        if plan.skipsPrunedBodies, downloads.blocks.skipPrunedBodies(now: node.now) { hasChanged = true }
        guard plan.bodiesFrom > bodiesFrom else { return hasChanged }
        bodiesFrom = plan.bodiesFrom
        recordsChanged(&downloads, chain, &node)
        return true
    }

    /// The peers that can't serve the current stage.
    func unhelpfulPeers(_ downloads: Downloads, _ node: ChainContext) -> Set<ConnectionID> {
        guard plan.peerNeed != .none else { return [] }
        return Set(node.members.map(\.connection).filter { plan.peerNeed == .others || !downloads.states.mayServe($0) })
    }

    private func facts(_ downloads: Downloads, _ chain: ChainQueue, _ node: ChainContext) -> SyncFacts {
        let (configuration, head) = (node.configuration, chain.head.number)
        var facts = SyncFacts()
        facts.keepsBodies = configuration.sync != .headers
        facts.isArchive = chain.state.isArchive(in: node.store)
        facts.mayDownloadState = configuration.sync == .snap && !facts.isArchive
        facts.isExecuting = configuration.executor != nil
        facts.historyFloor = max(mergeBlock, history.first(at: head))
        (facts.head, facts.gaps, facts.isDownloadingBlocks) = (head, gaps, downloads.blocks.progress != nil)
        facts.state = downloads.states.downloader.planned ?? chain.state.planned(head: chain.head)
        // The head is proven by its seals, and a trusted chain by its configured source. Peers' claims prove nothing,
        // however many agree.
        facts.proven = configuration.trust == .peers ? head : downloads.trustedTarget(above: head) ?? head
        facts.target = downloads.target(above: head)
        facts.prunedBlock = downloads.blocks.prunedBlock
        facts.pivot = downloads.states.downloader.pivot?.block.number
        facts.hasStatePeers = downloads.states.downloader.hasPeers
        facts.isStateOffered = downloads.states.inquiry.isOffered
        let trusted = downloads.headers.chain
        if downloads.headers.isActive { facts.unlinked = trusted.segments.last { !$0.isJoined }?.low }
        if trustedImport.isPending, let top = trusted.head, top.hash != chain.head.hash {
            facts.linked = top.number
            facts.firstMissingBody = downloads.bodies.firstMissing.map { max($0, bodiesFrom) }
        }
        facts.oldestOffered = downloads.oldestOffered(reaching: facts.neededBlock)
        return facts
    }

    /// Updates the downloaders' wanted ranges after a change of the local or the trusted chain.
    ///
    /// - Parameter changed: the number from which a reorganization may have replaced blocks; nil if there was none.
    mutating func recordsChanged(
        from changed: UInt64? = nil, _ downloads: inout Downloads, _ chain: ChainQueue, _ node: inout ChainContext
    ) {
        let (configuration, head, now) = (node.configuration, node.head.number, node.now)
        downloads.headers.localHeadChanged(to: head)
        let trusted = configuration.trust == nil ? nil : downloads.headers.chain.joined
        let last = max(head, trusted?.top.number ?? 0)
        let isExecuting = configuration.executor != nil
        node.advertise(earliest: max(firstWanted(at: head, downloads, chain, node), gaps.end))
        pruneHistory(downloads, chain, &node)
        guard configuration.sync != .headers else { return }
        bodiesFrom = min(bodiesFrom, changed ?? .max)
        var wanted = WantedBlocks(
            first: firstWanted(at: last, downloads, chain, node), last: last, trusted: trusted?.numbers ?? 0..<0)
        if !isExecuting { downloads.accessLists.wantedChanged(to: wanted, changed: changed, now: now) }
        wanted.skipped = gaps.ranges + [wanted.trusted.clamped(to: 0..<bodiesFrom)].filter { !$0.isEmpty }
        if !isExecuting || trusted != nil { downloads.bodies.wantedChanged(to: wanted, changed: changed, now: now) }
        // Blocks below a downloaded state aren't executed, so their receipts are downloaded too.
        if !isExecuting || configuration.sync == .snap {
            downloads.receipts.wantedChanged(to: wanted, changed: changed, now: now)
        }
    }

    /// Returns the next range of trusted blocks to import; nil if there is none.
    mutating func nextStretch(_ downloads: Downloads, now: Instant) -> TrustedStretch? {
        guard let joined = downloads.headers.chain.joined else { return nil }
        return trustedImport.begin(joined, below: max(bodiesFrom, downloads.bodies.firstMissing ?? 0), now: now)
    }

    /// Handles the result of importing a range of trusted blocks, which may be partial.
    mutating func importCompleted(_ stretch: TrustedStretch, _ result: ChainJobResult, _ node: inout ChainContext) {
        let failure = result.outcome.failure
        if case .storage? = failure?.error.reason {
            trustedImport.pause(until: node.now + TrustedImport.diskRetryDelay)
        } else {
            trustedImport.finish(stretch, newHead: result.outcome.newHead?.number, hasFailed: failure != nil)
        }
        if let error = failure?.error {
            node.emit(.trustFailed(error.reorgRefusal ?? "the trusted chain can't be followed: \(error)"))
        }
    }

    // MARK: History

    /// Queues the indexing of backfilled blocks, and returns whether there are any.
    mutating func index(_ backfill: Backfill, _ chain: inout ChainQueue, now: Instant) -> Bool {
        if let indexesAt, indexesAt <= now { self.indexesAt = nil }
        guard !isIndexing, indexesAt == nil, case let numbers = backfill.downloaded, !numbers.isEmpty else {
            return false
        }
        isIndexing = true
        chain.enqueue(closeGap: numbers)
        return true
    }

    mutating func indexed(
        _ result: ChainJobResult, _ downloads: inout Downloads, _ chain: ChainQueue, _ node: inout ChainContext
    ) {
        isIndexing = false
        if result.outcome.failure != nil { return indexesAt = node.now + TrustedImport.diskRetryDelay }
        if !result.isGapClosed { downloads.backfill.restart(now: node.now) }
        recordsChanged(&downloads, chain, &node)
    }

    /// Prunes blocks outside the history window. The window follows the local head, never a head that peers claim.
    private mutating func pruneHistory(_ downloads: Downloads, _ chain: ChainQueue, _ node: inout ChainContext) {
        let first = firstWanted(at: node.head.number, downloads, chain, node)
        guard history.isDue(below: first) else { return }
        history.isPruning = true
        let store = node.store
        node.run("drop old history") {
            do throws(StorageError) {
                return .history(.success(try store.dropHistory(below: first, limit: History.step)))
            } catch {
                return .history(.failure(error))
            }
        }
    }

    mutating func historyPruned(
        _ result: Result<UInt64, StorageError>, _ downloads: Downloads, _ chain: ChainQueue, _ node: inout ChainContext
    ) {
        history.isPruning = false
        switch result {
        case .success(let start):
            history.start = start
            pruneHistory(downloads, chain, &node)
        // Pruning is retried after the next block.
        case .failure(let error): node.emit(.failed("old blocks can't be pruned: \(error)"))
        }
    }

    // MARK: Progress

    /// The sync progress to show to the operator; nil if nothing indicates that the chain is behind.
    ///
    /// It has no effect on the node: a peer's unverified claim must not stop a validator from producing blocks.
    func estimatedProgress(_ downloads: Downloads, head: ChainHead, _ node: ChainContext) -> DownloadProgress? {
        if let progress = plan.status.progress { return progress }
        if downloads.headers.unknownBlock(now: node.now) != nil || plan.status.isBehind {
            let latest = node.members.compactMap { downloads.blocks.head(of: $0)?.number }.max() ?? 0
            return DownloadProgress(current: head.number, target: max(head.number + 1, latest))
        }
        guard let progress = downloads.blocks.claimedProgress else { return nil }
        // With a block period, the head's age bounds the number of missing blocks. Ignore a claim of over twice as
        // many.
        let missing = progress.target - progress.current
        let age = node.unixTime.unixSeconds - min(head.timestamp, node.unixTime.unixSeconds)
        let (least, overflow) = (node.configuration.period(after: head) ?? 0).multipliedReportingOverflow(
            by: missing / 2)
        return overflow || age < least ? nil : progress
    }

    /// Samples the progress of the downloads, and reports it periodically.
    mutating func measure(_ downloads: Downloads, _ chain: ChainQueue, _ node: inout ChainContext) {
        let now = node.now
        guard report.isSampleDue(now) else { return }
        let older: (UInt64, UInt64)? = plan.status.history.map { ($0.current, $0.target) }
        report.isBackfilling = older != nil
        for (kind, progress) in downloads.progress {
            report.record(kind, kind == .bodies ? older ?? progress : progress, now: now)
        }
        report.record(.state, chain.state.progress(to: chain.head), now: now)
        for phase in report.duePhases(now: now) { node.emit(.syncProgress(phase)) }
    }
}
