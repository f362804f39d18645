import StarlingBlocks
import StarlingEngines
import StarlingKeyValue
import StarlingStorage
import StarlingSync

/// Tracks the block that the state has reached, and schedules the jobs that advance it when it lags behind the head.
///
///     behind -> due -> a `ChainQueue` job advances it -> due again, at the head, or waiting for a body or access list
///
/// If every block is executed on import, the state is always at the head, and no job is needed.
struct StateCatchUp: Sendable {
    /// The log message for `StateAdvance.hasRestarted`.
    static let restartNotice: String =
        "a reorg was deeper than the state history; executing the chain again from genesis to rebuild the state"

    /// The block that the state has reached; nil if there is no state, for example during a state download.
    private(set) var block: BlockID?
    /// Whether a state download is running. Meanwhile the state tables match no block, and nothing is executed.
    private(set) var isFetched = false
    /// Whether the store has a partly downloaded state, whose download hasn't resumed yet.
    var isUnfinished: Bool = false
    /// Whether to ignore the state block that the running job reports, because the state was replaced after it began.
    private var isIgnoringNext = false
    /// Whether a job should advance the state now.
    private(set) var isDue: Bool
    /// Why the last state job ended; nil if nothing is known to prevent progress.
    private var end: StateAdvance.End?
    /// The most recently reported reason why the state has stalled.
    private var told: String?

    init(_ block: BlockID?, head: ChainHead) {
        self.block = block
        isDue = block?.hash != head.hash
    }

    /// Whether the state differs from that of the head.
    func isBehind(_ head: ChainHead) -> Bool { block?.hash != head.hash }

    /// Whether this is an archive node with historical states, which a state download would delete.
    func isArchive(in store: ChainStore) -> Bool { store.statesKept == .max && block?.number ?? 0 > 0 }

    /// Returns how to recover the state after a reorg that is deeper than the state history.
    func recovery(_ configuration: EthConfiguration, _ store: ChainStore) -> StateRecovery {
        let downloads = isUnfinished || configuration.sync == .snap && !isArchive(in: store)
        return downloads ? .download : .reexecution(configuration.genesis)
    }

    /// Returns the numbers of the state's block and of the head; nil unless the state is catching up.
    func progress(to head: ChainHead) -> (done: UInt64, total: UInt64)? {
        guard isBehind(head), let block, block.number < head.number else { return nil }
        return switch end {
        case nil, .limit, .waiting: (block.number, head.number)
        case .atHead, .lost, .failed: nil
        }
    }

    /// Returns the state's status for the sync planner. During a state download, the downloader supplies it instead.
    func planned(head: ChainHead) -> SyncFacts.State {
        if isUnfinished { return .unfinished }
        // The download has just ended, and its state hasn't been adopted yet.
        if isFetched { return .downloading(progress: 0) }
        guard let block else { return .absent }
        guard isBehind(head) else { return .atHead }
        return switch end {
        case .lost(.otherBranch), .lost(.dropped): .unreachable(block.number)
        case .waiting where block.number < head.number: .awaitingBlock(block.number)
        case nil, .atHead, .limit, .waiting, .failed, .lost: .behind(block.number)
        }
    }

    /// Records the start of a state download, which lasts until `replaced` is called.
    mutating func fetched() { (isFetched, isUnfinished, isDue, block) = (true, false, false, nil) }

    /// Adopts a new state at this block, and discards the status of the previous one.
    ///
    /// - Parameter isBusy: whether a chain job is running, which began with the previous state.
    mutating func replaced(_ block: BlockID, isBusy: Bool) {
        (self.block, isFetched, isDue, end, isIgnoringNext) = (block, false, true, nil, isBusy)
    }

    /// Schedules a state job because bodies or access lists were stored. A job that is running may have missed them.
    mutating func recordsStored() {
        guard !isFetched else { return }
        switch end {
        case nil, .limit, .waiting: isDue = true
        case .atHead, .lost, .failed: break
        }
    }

    /// Records the start of a state job.
    mutating func begin() { isDue = false }

    /// Updates the status after any chain job. After a state job, call `ended` first.
    ///
    /// - Parameters:
    ///   - reached: the block that the state has reached. After a failed read the previous one stays, because a state that
    ///     counts as absent is downloaded again.
    ///   - isNew: whether the head has changed.
    ///   - isReorganized: whether blocks have left the chain.
    mutating func chainChanged(
        _ reached: Result<BlockID?, StorageError>, head: ChainHead, isNew: Bool, isReorganized: Bool
    ) {
        guard !isFetched else { return }
        if isIgnoringNext { isIgnoringNext = false } else if case .success(let block) = reached { self.block = block }
        guard isBehind(head) else {
            (isDue, end) = (false, .atHead)
            return
        }
        switch end {
        case .lost: isDue = isDue || isReorganized
        case .failed, .waiting: isDue = isDue || isNew
        case .limit, .atHead, nil: (isDue, end) = (true, nil)
        }
    }

    /// Records the end of a state job.
    ///
    /// - Returns: why the state has stalled, unless that reason has already been reported.
    mutating func ended(_ end: StateAdvance.End) -> String? {
        self.end = end
        let reason: String?
        switch end {
        case .atHead: reason = nil
        // Before Amsterdam, a non-executing node has only the genesis state, which needs no warning.
        case .limit, .waiting, .lost(.absent), .lost(.beforeAccessLists): return nil
        case .lost(let loss): reason = "\(loss)"
        case .failed(let error): reason = "\(error)"
        }
        defer { told = reason }
        guard let reason, reason != told else { return nil }
        return "the state of block \(block?.number ?? 0) can't advance to the chain head: \(reason)"
    }
}
