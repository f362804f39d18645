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
/// On a chain that the node can't check itself, the headers that lead to a trusted block come first. Then bodies, receipts and
/// access lists are downloaded beside each other, and blocks join the local chain as the plan allows.
struct Following: Sendable {
    var entry: TrustedEntry = TrustedEntry()
    private var history: History
    var report = SyncReport()
    private(set) var plan: SyncPlan = SyncPlan()
    private var clocks: SyncClocks = SyncClocks()
    /// As stored.
    var gaps: HistoryGaps
    /// Trusted blocks below this number join without their bodies. A plan only raises it; a reorganization lowers it.
    private var bodiesFrom: UInt64 = 0
    private let mergeBlock: UInt64
    /// Whether a job indexes backfilled blocks.
    private var isIndexing: Bool = false
    /// When to index again after a failure of the disk.
    private var indexesAt: Instant?

    init(_ configuration: EthConfiguration, _ store: ChainStore, genesis: Hash32, head: ChainHead) throws(StorageError)
    {
        history = History(length: configuration.history, start: try store.historyStart())
        let mayHaveGaps: Bool = configuration.trust != nil || configuration.executor == nil || history.start > 0
        gaps = mayHaveGaps ? try ChainHistory(store).adopt(head: head) : try ChainHistory(store).gaps() ?? HistoryGaps()
        mergeBlock = configuration.history == .max ? 0 : History.mergeBlock(ofGenesis: genesis)
    }

    /// When to plan again without any other input.
    var deadline: Instant? { .earliest(entry.deadline, clocks.deadline, indexesAt) }

    /// The oldest block whose history is wanted. Blocks that the state still needs are kept.
    private func firstWanted(at last: UInt64, _ downloads: Downloads, _ chain: ChainQueue, _ node: ChainContext)
        -> UInt64
    {
        let executed: UInt64? = node.configuration.executor == nil ? nil : chain.state.block?.number
        // A state that is being fetched may need the access lists of all blocks since it was begun.
        return history.first(at: min(last, downloads.states.downloader.since?.number ?? executed ?? last))
    }

    /// Makes a new plan, and applies it to the downloads of bodies and receipts.
    ///
    /// - Returns: whether these have changed.
    mutating func replan(_ downloads: inout Downloads, _ chain: ChainQueue, _ node: inout ChainContext) -> Bool {
        let facts: SyncFacts = facts(downloads, chain, node)
        clocks.update(facts, now: node.now)
        plan = SyncPlan(facts, clocks)
        var hasChanged: Bool = downloads.backfill.setRange(plan.backfill, now: node.now)
        if plan.skipsPrunedBodies, downloads.blocks.skipPrunedBodies(now: node.now) { hasChanged = true }
        guard plan.bodiesFrom > bodiesFrom else { return hasChanged }
        bodiesFrom = plan.bodiesFrom
        recordsChanged(&downloads, chain, &node)
        return true
    }

    private func facts(_ downloads: Downloads, _ chain: ChainQueue, _ node: ChainContext) -> SyncFacts {
        let (configuration, head): (EthConfiguration, UInt64) = (node.configuration, chain.head.number)
        var facts: SyncFacts = SyncFacts()
        facts.keepsBodies = configuration.sync != .headers
        facts.isArchive = chain.state.isArchive(in: node.store)
        facts.mayDownloadState = configuration.sync == .snap && !facts.isArchive
        facts.isExecuting = configuration.executor != nil
        facts.historyFloor = max(mergeBlock, history.first(at: head))
        (facts.head, facts.gaps, facts.isDownloadingBlocks) = (head, gaps, downloads.blocks.progress != nil)
        facts.state = downloads.states.downloader.planned ?? chain.state.planned(head: chain.head)
        // Seals prove the head, and the operator's word the trusted chain. What peers say proves nothing, however many they are.
        facts.proven = configuration.trust == .peers ? head : downloads.trustedTarget(above: head) ?? head
        facts.target = downloads.target(above: head)
        facts.prunedBlock = downloads.blocks.prunedBlock
        facts.pivot = downloads.states.downloader.pivot?.block.number
        facts.oldestOffered = downloads.oldestOffered
        facts.hasStatePeers = downloads.states.downloader.hasPeers
        facts.isStateOffered = downloads.states.inquiry.isOffered
        let trusted: TrustedChain = downloads.headers.chain
        if downloads.headers.isActive { facts.unlinked = trusted.segments.last { !$0.isJoined }?.low }
        if entry.isPending, let top = trusted.head, top.hash != chain.head.hash {
            facts.linked = top.number
            facts.firstMissingBody = downloads.bodies.firstMissing.map { max($0, bodiesFrom) }
        }
        return facts
    }

    /// Tells the downloaders which records are wanted, after a change of the local or the trusted chain.
    ///
    /// - Parameter changed: the number of the first block that another one has replaced; nil if none was replaced.
    mutating func recordsChanged(
        from changed: UInt64? = nil, _ downloads: inout Downloads, _ chain: ChainQueue, _ node: inout ChainContext
    ) {
        let (configuration, head, now) = (node.configuration, node.head.number, node.now)
        downloads.headers.localHeadChanged(to: head)
        let trusted = configuration.trust == nil ? nil : downloads.headers.chain.joined
        let last = max(head, trusted?.top.number ?? 0)
        let isExecuting = configuration.executor != nil
        node.advertise(earliest: max(firstWanted(at: head, downloads, chain, node), gaps.end))
        dropHistory(downloads, chain, &node)
        guard configuration.sync != .headers else { return }
        bodiesFrom = min(bodiesFrom, changed ?? .max)
        var wanted: WantedBlocks = WantedBlocks(
            first: firstWanted(at: last, downloads, chain, node), last: last, trusted: trusted?.numbers ?? 0..<0)
        if !isExecuting { downloads.accessLists.wantedChanged(to: wanted, changed: changed, now: now) }
        wanted.skipped = gaps.ranges + [wanted.trusted.clamped(to: 0..<bodiesFrom)].filter { !$0.isEmpty }
        if !isExecuting || trusted != nil { downloads.bodies.wantedChanged(to: wanted, changed: changed, now: now) }
        // Blocks before the state that came from peers aren't executed, so their receipts come from peers too.
        if !isExecuting || configuration.sync == .snap {
            downloads.receipts.wantedChanged(to: wanted, changed: changed, now: now)
        }
    }

    /// The next blocks of the trusted chain that may join the local one; nil if there are none.
    mutating func nextStretch(_ downloads: Downloads, now: Instant) -> TrustedStretch? {
        guard let joined = downloads.headers.chain.joined else { return nil }
        return entry.begin(joined, below: max(bodiesFrom, downloads.bodies.firstMissing ?? 0), now: now)
    }

    /// The local chain has taken blocks of the trusted one, as far as it could.
    mutating func entered(_ stretch: TrustedStretch, _ result: ChainJobResult, _ node: inout ChainContext) {
        let failure = result.outcome.failure
        if case .storage? = failure?.error.reason {
            entry.pause(until: node.now + TrustedEntry.diskPause)
        } else {
            entry.finish(stretch, newHead: result.outcome.newHead?.number, hasFailed: failure != nil)
        }
        if let failure { node.emit(.trustFailed("the trusted chain can't be followed: \(failure.error)")) }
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
        if result.outcome.failure != nil { return indexesAt = node.now + TrustedEntry.diskPause }
        if !result.isGapClosed { downloads.backfill.restart(now: node.now) }
        recordsChanged(&downloads, chain, &node)
    }

    /// Drops what is older than the history. Only blocks that have joined the chain make others old, not those of a chain that peers
    /// say there is.
    private mutating func dropHistory(_ downloads: Downloads, _ chain: ChainQueue, _ node: inout ChainContext) {
        let first: UInt64 = firstWanted(at: node.head.number, downloads, chain, node)
        guard history.isDue(below: first) else { return }
        history.isDropping = true
        let store = node.store
        node.run("drop old history") {
            do throws(StorageError) {
                return .history(.success(try store.dropHistory(below: first, limit: History.step)))
            } catch {
                return .history(.failure(error))
            }
        }
    }

    mutating func historyDropped(
        _ result: Result<UInt64, StorageError>, _ downloads: Downloads, _ chain: ChainQueue, _ node: inout ChainContext
    ) {
        history.isDropping = false
        switch result {
        case .success(let start):
            history.start = start
            dropHistory(downloads, chain, &node)
        // The next block tries again.
        case .failure(let error): node.emit(.failed("old blocks can't be pruned: \(error)"))
        }
    }

    // MARK: Progress

    /// Measures what is being downloaded, and reports it from time to time.
    mutating func measure(_ downloads: Downloads, _ chain: ChainQueue, _ node: inout ChainContext) {
        let now = node.now
        guard report.isSampleDue(now) else { return }
        let older: (UInt64, UInt64)? = plan.status.history.map { ($0.current, $0.target) }
        report.isBackfilling = older != nil
        for (kind, progress) in downloads.progress {
            report.note(kind, kind == .bodies ? older ?? progress : progress, now: now)
        }
        report.note(.state, chain.state.progress(to: chain.head), now: now)
        for phase in report.takeDue(now: now) { node.emit(.syncProgress(phase)) }
    }
}
