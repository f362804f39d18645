package import StarlingBlocks
package import StarlingDevP2P
package import StarlingEthWire
package import StarlingSansIO
import StarlingStorage

/// Downloads the state of a recent block, the *pivot*, over `snap`, and writes it to the state tables.
///
///     account ranges with proofs -> their storage and bytecode, and the trie nodes above them
///         one pivot:      the state is complete
///         several pivots: -> build the tries -> heal -> the newest pivot's root
///
/// Each response is verified against the requested root, and stored in one batch with the remaining work, so the
/// download resumes after a restart. Only unsaved data is fetched again: responses that weren't checked yet, writes
/// lost in a power failure, and the changes that healing collects in memory.
///
/// Peers serve only about the last 128 states, so a long download moves its pivot. Some downloaded ranges are then
/// stale, and need healing at the end: with access lists, or by fetching only the trie nodes that differ
/// (`TrieNodePosition`).
///
/// Sans-IO, like `RecordDownloader`: it appends actions and never reads the store.
package struct StateDownloader: Sendable {
    /// An action for the owner to perform, in order.
    package indirect enum Action: Sendable {
        case send(SnapMessage, to: Peer)
        /// Run a task on a worker thread, then call `taskCompleted`.
        case run(StateTask)
        case report(Offence, by: Peer)
        /// A peer has sent a part of the state, with this latency.
        case credit(Merit, to: Peer, bytes: Int, latency: Duration)
        /// Fetch the access lists of these blocks, some of which may no longer be canonical.
        case fetchLists([BlockID])
        /// The state after this block is completely stored.
        case finished(BlockID)
        /// The download has started over, with the reason.
        case restarted(String)
        case failed(String)
    }

    enum Phase: Sendable {
        /// No download is running.
        case idle
        case opening
        case fetching
        /// The tries are being computed. Nothing is fetched.
        case building(StateScan)
        /// The tries are built, and are being healed. `hasBegun` is true once requests for the differences have
        /// started.
        case comparing(hasBegun: Bool)
        /// The differences are being written, or the complete state is replacing the old one.
        case changing
        /// A disk error occurred. The download resumes from the stored progress after a pause.
        case failed(until: Instant)
    }

    /// The number of recent pivots that are kept in `pivots`.
    private static let maxPivots = 8
    private static let diskPause = Duration.seconds(10)

    private(set) var phase = Phase.idle
    /// The recent pivots, the newest last. The download is complete once the stored state has the root of one of them.
    private var pivots: [StatePivot] = []
    /// The work that no peer was asked for yet.
    var parts = StateParts()
    var jobs = StateJobs()
    /// The number of responses that are being checked, plus one during a bulk load.
    var checking = 0
    private var bulkLoads = BulkLoadSchedule()
    private(set) var progress: StateProgress?
    /// The block after which healing may need access lists (`StateProgress.since`); nil if there is none yet. The owner
    /// must not prune the history from this block on.
    package internal(set) var since: BlockID?
    private var changes = StateChanges()
    private var missingSlots = SlotEstimate()
    private var healing = HealingStrategy()
    private var steps = StateSteps()
    /// Whether `begin` was asked to fetch only the differences from the existing state.
    private var keepsState = false
    /// The fraction of the account hash space that is downloaded.
    private var accountCoverage = 1.0
    /// The time of the last input. Deadlines up to it have been handled.
    private var lastUpdate = Instant(nanoseconds: .min)
    var outbox = Outbox<Action>()

    /// Creates an idle downloader. Call `begin` and `follow` to start it.
    package init() {}

    /// Removes and returns the actions since the last call, in order.
    package mutating func takeActions() -> [Action] { outbox.drain() }

    /// The block whose state is wanted; nil if none is.
    package var pivot: StatePivot? { pivots.last }

    /// Whether healing needs a peer with snap/1.
    var needsTrieNodes: Bool { isActive && healing.needsTrieNodes }

    /// Whether a state is being fetched.
    package var isActive: Bool { if case .idle = phase { false } else { true } }

    /// The download as the planner sees it; nil if there is none.
    var planned: SyncFacts.State? {
        switch phase {
        case .idle: nil
        case .opening, .building, .changing, .failed: .downloading(progress: steps.count, waitsFor: .localWork)
        case .fetching: .downloading(progress: steps.count)
        case .comparing:
            .downloading(progress: steps.count, waitsFor: healing.stuckSince == nil ? .stateNotServed : .noRepairMethod)
        }
    }

    /// The progress of each kind of data. Totals are extrapolated from the downloaded fraction of the hash space,
    /// because hashes are uniformly distributed.
    package var phases: [SyncPhase.Kind: (done: UInt64, total: UInt64)] {
        guard let progress else { return [:] }
        func estimate(_ done: UInt64, waiting: Int = 0) -> (done: UInt64, total: UInt64) {
            (done, max(UInt64(Double(done) / max(accountCoverage, 0.001)), done + UInt64(waiting)))
        }
        switch phase {
        case .idle, .opening, .failed: return [:]
        case .fetching:
            return [
                .accounts: estimate(progress.accounts),
                .slots: estimate(progress.slots, waiting: parts.slotCount + Int(missingSlots.total)),
                .codes: estimate(progress.codes, waiting: parts.codes.count),
            ]
        case .building(let scan):
            let done: UInt64 = UInt64(scan.counts.entries)
            return [.tries: (done, max(progress.accounts + progress.slots, done))]
        case .comparing, .changing: return [.nodes: (progress.nodes, progress.nodes + UInt64(parts.nodes.count))]
        }
    }

    /// The kinds of `phases`.
    package static let kinds: [SyncPhase.Kind] = [.accounts, .slots, .codes, .tries, .nodes]

    /// When to call `proceed` next, besides the scheduler's deadline; nil for never.
    package var deadline: Instant? {
        if case .failed(let moment) = phase { return isDrained ? moment : nil }
        return isActive ? healing.deadline(after: lastUpdate) : nil
    }

    /// Starts a download, or resumes one that a restart interrupted. Then call `follow` to set the pivot.
    ///
    /// - Parameter keepsState: whether the local state is recent enough to fetch only the differences. Otherwise a
    ///   whole new state is downloaded. The old one then stays readable until the new one is complete, unless it is far
    ///   behind the head (`SyncPlan.isFar`), in which case it is deleted first.
    package mutating func begin(keepsState: Bool = false, now: Instant, _ scheduler: inout DownloadScheduler) {
        guard case .idle = phase else { return }
        self.keepsState = keepsState
        phase = .opening
        outbox.append(.run(StateTask(work: .open(keepsState: keepsState, isNew: false))))
        proceed(now, &scheduler)
    }

    /// Moves the pivot. Data from earlier pivots is kept.
    package mutating func follow(_ pivot: StatePivot, now: Instant, _ scheduler: inout DownloadScheduler) {
        guard pivot != self.pivot else { return }
        pivots = pivots.suffix(Self.maxPivots - 1) + [pivot]
        // A peer that lacked the old state may have this one.
        scheduler.resume(.state, after: .empty)
        healing.pivotMoved(now: now)
        // The differences found so far are written before the new pivot's tries are compared.
        parts.compareTries(of: nil)
        jobs.dropObsolete(parts)
        proceed(now, &scheduler)
    }

    /// Ends the download, unless a task is running or may still write. Returns whether it has ended. The stored parts remain.
    mutating func stop(_ scheduler: inout DownloadScheduler) -> Bool {
        guard isRequesting, checking == 0 else { return false }
        reset(&scheduler)
        return true
    }

    /// Handles a response.
    ///
    /// - Parameter items: the RLP items after the request id.
    package mutating func received(
        _ id: SnapMessageID, requestID: UInt64, _ items: [UInt8], from peer: Peer, now: Instant,
        _ scheduler: inout DownloadScheduler
    ) {
        if let request = accept(requestID, from: peer, bytes: items.count, now, &scheduler) {
            handle(id, items, request, now, &scheduler)
        }
        proceed(now, &scheduler)
    }

    /// Handles the result of a `run` action.
    package mutating func taskCompleted(_ result: StateTask.Result, now: Instant, _ scheduler: inout DownloadScheduler)
    {
        switch result.outcome {
        case .opened(let missing, let progress, let isBuilt):
            // Each pivot move writes the differences found so far, and reopens the download. That isn't progress.
            if case .building = phase { steps.advance() }
            if self.progress == nil || progress.since != since { steps.advance() }
            self.progress = progress
            since = progress.since
            (accountCoverage, parts, changes, missingSlots) = (1, StateParts(), StateChanges(), SlotEstimate())
            add(missing)
            healing.progressed()
            phase = isBuilt ? .comparing(hasBegun: false) : .fetching
        case .checked(let check, let request):
            checking -= 1
            if case .failed = phase { break }
            checked(check, request, now, &scheduler)
        case .loaded: checking -= 1
        case .scanned(let scan):
            steps.advance()
            build(scan)
        case .adoptable:
            steps.advance()
            phase = .changing
            outbox.append(.run(StateTask(work: .adopt)))
        case .completed(let pivot): completed(pivot, &scheduler)
        case .listsMissing(let blocks):
            phase = .comparing(hasBegun: false)
            if healing.listsMissing(blocks, hasPeers: scheduler.hasStatePeers, now: now) {
                outbox.append(.fetchLists(blocks))
            }
        case .listsUnusable(let why):
            phase = .comparing(hasBegun: false)
            healing.listsFailed(why, pivot: pivot)
        case .outdated(let accounts, let since):
            // All further data is from the newest pivot, or from later ones.
            pivots = Array(pivots.suffix(1))
            self.since = since
            progress?.since = since
            parts.add(stale: accounts)
            phase = .comparing(hasBegun: true)
        case .failed(let error, let isConcurrent):
            if isConcurrent { checking -= 1 }
            // The work in memory may no longer match the store.
            phase = .failed(until: now + Self.diskPause)
            parts = StateParts()
            jobs.removeAll()
            changes = StateChanges()
            outbox.append(.failed("the downloaded state can't be stored: \(error)"))
        }
        proceed(now, &scheduler)
    }

    private mutating func checked(
        _ check: StateCheck, _ request: DownloadRequest, _ now: Instant, _ scheduler: inout DownloadScheduler
    ) {
        // Peers may have served nothing for the first pivot.
        defer { if checking == 0 { since = progress?.since } }
        guard endJob(with: check, request, now, &scheduler) else { return }
        steps.record(check)
        if let progress { self.progress = progress + check.counts }
        if case .accounts(let range) = check.request.content { accountCoverage += range.share }
        add(check.missing)
        parts.add(stale: check.stale)
        changes.add(check.changes)
        missingSlots.merge(check.estimate)
        if bulkLoads.stage(bytes: check.stagedBytes) {
            checking += 1
            outbox.append(.run(StateTask(work: .load)))
        }
        parts.add(check.nodes, of: check.request.pivot)
    }

    /// Ends the download, because the pivot's state is complete.
    private mutating func completed(_ pivot: StatePivot, _ scheduler: inout DownloadScheduler) {
        reset(&scheduler)
        outbox.append(.finished(pivot.block))
    }

    private mutating func reset(_ scheduler: inout DownloadScheduler) {
        (phase, pivots, parts, changes) = (.idle, [], StateParts(), StateChanges())
        (progress, since, healing) = (nil, nil, HealingStrategy())
        jobs.removeAll()
        steps.hasHealed = false
        scheduler.setIdle(.state, now: lastUpdate)
    }

    private mutating func add(_ missing: [MissingPart]) {
        parts.add(missing)
        for case .accounts(let range) in missing { accountCoverage -= range.share }
    }

    // MARK: Phases

    mutating func proceed(_ now: Instant, _ scheduler: inout DownloadScheduler) {
        lastUpdate = now
        releaseEnded(.state, now, &scheduler)
        if case .failed(let moment) = phase, moment <= now, isDrained {
            phase = .opening
            outbox.append(.run(StateTask(work: .open(keepsState: keepsState, isNew: false))))
        }
        guard let pivot else { return }
        if case .comparing(hasBegun: false) = phase, isDrained, parts.isEmpty { beginHealing(pivot, now, &scheduler) }
        if isRequesting, !parts.isEmpty || !jobs.isEmpty {
            assign(.state, now, &scheduler)
        } else {
            scheduler.setIdle(.state, now: now)
        }
        guard isDrained, let progress else { return }
        switch phase {
        case .fetching where parts.isEmpty && parts.lacksTries: build(StateScan())
        case .fetching where parts.isEmpty:
            phase = .building(StateScan())
            outbox.append(.run(StateTask(work: .useProofTries(progress, pivots))))
        case .comparing(hasBegun: true) where parts.isEmpty || isFull:
            phase = .changing
            steps.hasHealed = true
            parts.compareTries(of: nil)
            outbox.append(.run(StateTask(work: .change(changes, progress, pivots))))
        case .idle, .opening, .fetching, .building, .comparing, .changing, .failed: break
        }
    }

    /// Starts healing a state that was downloaded from several pivots.
    private mutating func beginHealing(_ pivot: StatePivot, _ now: Instant, _ scheduler: inout DownloadScheduler) {
        guard let progress else { return }
        switch healing.next(for: pivot, scheduler.peers.values.compactMap(\.snap), now: now) {
        case .wait: break
        case .applyLists:
            phase = .changing
            outbox.append(.run(StateTask(work: .applyLists(progress, pivots))))
        case .compareTries:
            phase = .comparing(hasBegun: true)
            parts.compareTries(of: pivot)
        case .restart(let why):
            phase = .opening
            outbox.append(.restarted(why))
            outbox.append(.run(StateTask(work: .open(keepsState: false, isNew: true))))
        }
    }

    /// Whether all requested work is delivered and checked.
    private var isDrained: Bool { jobs.isEmpty && checking == 0 }

    private mutating func build(_ scan: StateScan) {
        guard let progress else { return }
        phase = .building(scan)
        outbox.append(.run(StateTask(work: .build(scan, progress, pivots))))
    }

    /// Whether the changes must be written before healing continues. Pending bytecode comes first, because the changed
    /// accounts refer to it.
    private var isFull: Bool { hasTooManyChanges && parts.codes.isEmpty }

    var hasTooManyChanges: Bool {
        changes.count > (parts.isComparingTries ? StateChanges.maxCompared : StateChanges.maxRefetched)
    }

    private var isRequesting: Bool {
        switch phase {
        case .fetching, .comparing: true
        case .idle, .opening, .building, .changing, .failed: false
        }
    }
}
