import StarlingBlocks
import StarlingDevP2P
import StarlingEngines
import StarlingKeyValue
import StarlingPrimitives
import StarlingSansIO
import StarlingStorage
import StarlingSync

/// Owns the downloads. It gathers the facts for the sync planner (`SyncPlan`), and applies its decisions to them.
///
/// If the node can't verify a chain's seals, it first downloads the headers up to a trusted block. It then downloads
/// bodies, receipts and access lists concurrently, and imports blocks as the plan allows.
struct SyncCoordinator: Sendable {
    var downloads: Downloads
    var backfill = Backfill()
    var trustedImport = TrustedImport()
    /// Until when the execution of downloaded blocks is postponed.
    var postponedUntil: Instant?
    /// Whether a state download was given up, and execution has neither reached the head nor stalled. Until then no other one begins, or a
    /// peer could keep the node from ever finishing either.
    var hasAbandonedState: Bool = false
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

    init(
        _ configuration: EthConfiguration, _ store: ChainStore, genesis: Hash32, head: ChainHead, timeoutScale: Int,
        random: inout NodeRandom
    ) throws(StorageError) {
        let trusted = TrustedHeaders(
            try store.trustedChain(), localHead: head.number, followsPeers: configuration.trust == .peers,
            random: random.fork())
        let blocks = BlockDownloader(
            genesis: genesis, head: head, limits: .standard.scaled(by: timeoutScale), random: random.fork())
        downloads = Downloads(blocks: blocks, headers: trusted, timeoutScale: timeoutScale)
        history = History(length: configuration.history, start: try store.historyStart())
        // Earlier releases could rewind the head into the pruned range.
        if history.start > head.number + 1 {
            try ChainHistory(store).repairPrunedRange()
            history.start = try store.historyStart()
        }
        let mayHaveGaps = configuration.trust != nil || configuration.executor == nil || history.start > 0
        gaps = mayHaveGaps ? try ChainHistory(store).adopt(head: head) : try ChainHistory(store).gaps() ?? HistoryGaps()
        mergeBlock = configuration.backfillFloor(ofGenesis: genesis)
    }

    /// When to plan again without any other input.
    var deadline: Instant? {
        .earliest(downloads.deadline, .earliest(trustedImport.deadline, clocks.deadline, indexesAt))
    }

    /// The oldest block whose history is wanted. Blocks that the state still needs are kept.
    private func firstWanted(at last: UInt64, _ chain: ChainQueue, _ node: ChainContext)
        -> UInt64
    {
        let executed: UInt64? = node.configuration.executor == nil ? nil : chain.state.block?.number
        // A state download may need the access lists of all blocks since it started.
        return history.first(at: min(last, downloads.stateSince?.number ?? executed ?? last))
    }

    /// Makes a new plan, and applies it to the downloads of bodies and receipts.
    ///
    /// - Returns: whether the ranges to download have changed.
    mutating func replan(_ chain: ChainQueue, _ node: inout ChainContext) -> Bool {
        if !chain.state.isBehind(chain.head) || plan.status.isHeadStalled && plan.status.stage != .state {
            hasAbandonedState = false
        }
        let facts = facts(chain, node)
        clocks.update(facts, now: node.now)
        plan = SyncPlan(facts, clocks)
        var hasChanged = backfill.setRange(plan.backfill, &downloads, now: node.now)
        if chain.head.header.blockAccessListHash != nil, facts.isExecuting, facts.state == .atHead,
            backfill.updateLists(head: facts.head, floor: facts.historyFloor, &downloads, now: node.now)
        {
            hasChanged = true
        }
        if plan.skipsPrunedBodies, downloads.skipPrunedBodies(now: node.now) { hasChanged = true }
        guard plan.bodiesFrom > bodiesFrom else { return hasChanged }
        bodiesFrom = plan.bodiesFrom
        recordsChanged(chain, &node)
        return true
    }

    /// The peers that can't serve the current stage.
    func unhelpfulPeers(_ node: ChainContext) -> Set<ConnectionID> {
        guard plan.peerNeed != .none else { return [] }
        return Set(node.members.map(\.connection).filter { plan.peerNeed == .others || !downloads.mayServeState($0) })
    }

    private func facts(_ chain: ChainQueue, _ node: ChainContext) -> SyncFacts {
        let (configuration, head) = (node.configuration, chain.head.number)
        var facts = SyncFacts()
        facts.keepsBodies = configuration.sync != .headers
        facts.isArchive = chain.state.isArchive(in: node.store)
        facts.mayDownloadState = mayDownloadState(chain, node)
        facts.isExecuting = configuration.executor != nil
        facts.historyFloor = max(mergeBlock, history.first(at: head))
        facts.historyStart = history.start
        facts.isDiskLow = backfill.isDiskLow
        facts.head = head
        facts.gaps = gaps
        facts.state = chain.state.planned(head: chain.head)
        // The head is proven by its seals, and a trusted chain by its configured source. Peers' claims prove nothing,
        // however many agree.
        facts.proven = configuration.trust == .peers ? head : downloads.trustedTarget(above: head) ?? head
        downloads.describe(in: &facts)
        if trustedImport.isPending, let top = downloads.trustedChain.head, top.hash != chain.head.hash {
            facts.linked = top.number
            facts.firstMissingBody = downloads.firstMissingBody.map { max($0, bodiesFrom) }
        }
        facts.oldestOffered = downloads.oldestOffered(reaching: facts.neededBlock)
        return facts
    }

    /// Updates the downloaders' wanted ranges after a change of the local or the trusted chain.
    ///
    /// - Parameter changed: the number from which a reorganization may have replaced blocks; nil if there was none.
    mutating func recordsChanged(
        from changed: UInt64? = nil, _ chain: ChainQueue, _ node: inout ChainContext
    ) {
        let (configuration, head, now) = (node.configuration, node.head.number, node.now)
        downloads.localHeadChanged(to: head)
        let trusted = configuration.trust == nil ? nil : downloads.trustedChain.joined
        let last = max(head, trusted?.top.number ?? 0)
        let isExecuting = configuration.executor != nil
        node.advertise(earliest: max(firstWanted(at: head, chain, node), gaps.end))
        pruneHistory(chain, &node)
        guard configuration.sync != .headers else { return }
        bodiesFrom = min(bodiesFrom, changed ?? .max)
        var wanted = WantedBlocks(
            first: firstWanted(at: last, chain, node), last: last, trusted: trusted?.numbers ?? 0..<0)
        if !isExecuting { downloads.want(.accessLists, of: wanted, changed: changed, now: now) }
        wanted.skipped = gaps.ranges + [wanted.trusted.clamped(to: 0..<bodiesFrom)].filter { !$0.isEmpty }
        if !isExecuting || trusted != nil { downloads.want(.bodies, of: wanted, changed: changed, now: now) }
        // A trusted block that joins the chain with its body leaves no gap, so its receipts wait for its import.
        wanted.skipped = gaps.ranges
        if bodiesFrom > head + 1 { wanted.last = head }
        // Blocks below a downloaded state aren't executed, so their receipts are downloaded too.
        if !isExecuting || configuration.sync == .snap {
            downloads.want(.receipts, of: wanted, changed: changed, now: now)
        }
    }

    /// Queues the import of the next range of trusted blocks that is ready.
    mutating func importTrustedBlocks(_ chain: inout ChainQueue, now: Instant) {
        guard let joined = downloads.trustedChain.joined,
            let stretch = trustedImport.begin(joined, below: max(bodiesFrom, downloads.firstMissingBody ?? 0), now: now)
        else { return }
        chain.enqueue(trusted: stretch, top: downloads.trustedChain.head)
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
            node.emit(.trustFailed(error.lastingRefusal ?? "the trusted chain can't be followed: \(error)"))
        }
    }

    // MARK: History

    /// Queues the indexing of backfilled blocks.
    mutating func index(_ chain: inout ChainQueue, now: Instant) {
        if let indexesAt, indexesAt <= now { self.indexesAt = nil }
        guard !isIndexing, indexesAt == nil, case let numbers = backfill.downloaded(by: downloads), !numbers.isEmpty
        else { return }
        isIndexing = true
        chain.enqueue(closeGap: numbers)
    }

    mutating func indexed(
        _ result: ChainJobResult, _ chain: ChainQueue, _ node: inout ChainContext
    ) {
        isIndexing = false
        if result.outcome.failure != nil { return indexesAt = node.now + TrustedImport.diskRetryDelay }
        if !result.isGapClosed { backfill.restart(&downloads, now: node.now) }
        recordsChanged(chain, &node)
    }

    /// Prunes blocks outside the history window. The window follows the local head, never a head that peers claim.
    private mutating func pruneHistory(_ chain: ChainQueue, _ node: inout ChainContext) {
        let first = firstWanted(at: node.head.number, chain, node)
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
        _ result: Result<UInt64, StorageError>, _ chain: ChainQueue, _ node: inout ChainContext
    ) {
        history.isPruning = false
        switch result {
        case .success(let start):
            history.start = start
            pruneHistory(chain, &node)
        // Pruning is retried after the next block.
        case .failure(let error): node.emit(.failed("old blocks can't be pruned: \(error)"))
        }
    }

    /// Samples the progress of the downloads, and reports it periodically.
    mutating func measure(_ chain: ChainQueue, _ node: inout ChainContext) {
        let now = node.now
        guard report.isSampleDue(now) else { return }
        let older: (UInt64, UInt64)? = backfill.isDiskLow ? nil : plan.status.history.map { ($0.current, $0.target) }
        report.isBackfilling = older != nil
        for (kind, progress) in downloads.progress {
            report.record(kind, kind == .bodies ? older ?? progress : progress, now: now)
        }
        report.record(.state, chain.state.progress(to: chain.head), now: now)
        for phase in report.duePhases(now: now) { node.emit(.syncProgress(phase)) }
    }
}
