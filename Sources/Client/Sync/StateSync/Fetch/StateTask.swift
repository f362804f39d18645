import StarlingBlocks
import StarlingKeyValue
import StarlingPrimitives
package import StarlingStorage

/// Work for a worker thread: checks and stores a response, or computes the tries.
///
/// Pass the result of `run` to `StateDownloader.taskCompleted`.
package struct StateTask: Sendable {
    indirect enum Work: Sendable {
        /// Resumes a download, or starts a new one. With `keepsState`, the local state is healed to the pivot. With
        /// `isNew`, an unfinished download is discarded.
        case open(keepsState: Bool, isNew: Bool)
        /// Checks and stores a response. For `since`, see `StateProgress.since`.
        case check(items: [UInt8], StateRequest, DownloadRequest, since: BlockID)
        /// Bulk-loads the staged accounts and slots into their tables.
        case load
        /// Uses the trie nodes that were rebuilt from the range proofs of a single pivot.
        case useProofTries(StateProgress, [StatePivot])
        /// Builds the tries from all downloaded accounts and slots.
        case build(StateScan, StateProgress, [StatePivot])
        /// Heals the state by applying the access lists of the blocks up to the pivot.
        case applyLists(StateProgress, [StatePivot])
        /// Applies the differences from the pivot's state.
        case change(StateChanges, StateProgress, [StatePivot])
        /// Performs one step of replacing the old state with the complete new one. It can resume after a crash.
        case adopt
    }

    /// The result of a task.
    package struct Result: Sendable {
        enum Outcome: Sendable {
            /// The stored progress. `isBuilt`: the tries are complete, but need healing, because they match no current
            /// pivot.
            case opened([MissingPart], StateProgress, isBuilt: Bool)
            case checked(StateCheck, DownloadRequest)
            case loaded
            case scanned(StateScan)
            /// The new state is complete, but has yet to replace the old one.
            case adoptable
            /// The state after this block is complete.
            case completed(StatePivot)
            /// The access lists of these blocks aren't stored yet. Empty if the pivot is no longer canonical, and a new
            /// one is awaited.
            case listsMissing([BlockID])
            /// The access lists don't lead to the pivot, with the reason.
            case listsUnusable(String)
            /// These accounts and slots may have values from an abandoned branch that forks after the block `since`.
            case outdated([Hash32: [MissingSlots]], since: BlockID)
            /// `isConcurrent`: whether the task is one that runs concurrently with others.
            case failed(StateError, isConcurrent: Bool)
        }

        let outcome: Outcome
    }

    /// The number of ranges that are downloaded in parallel.
    static let ranges = 16
    /// The number of accounts and slots that one task hashes. Then other tasks get their turn, and a checkpoint is stored.
    private static let entriesPerScan: Int = 250_000
    /// The number of bytes that one task copies into the state tables.
    private static let bytesPerAdoption: Int = 32 << 20

    let work: Work
    /// The progress so far, excluding the tasks that are still running.
    var progress: StateProgress?

    /// Whether the task must not overlap with an import. Only the task that opens a download is exclusive, because a
    /// running import may still be executing blocks.
    ///
    /// Later tasks write the state too, but `EthNode` imports blocks without executing them until the download has
    /// ended.
    package var isExclusive: Bool { if case .open = work { true } else { false } }

    /// Runs the task.
    package func run(on chain: ChainStore) -> Result {
        do throws(StateError) {
            let incoming: IncomingState? = try storing { () throws(StorageError) in try IncomingState(of: chain) }
            return Result(outcome: try outcome(chain, incoming))
        } catch {
            let isConcurrent =
                switch work {
                case .check, .load: true
                case .open, .useProofTries, .build, .applyLists, .change, .adopt: false
                }
            return Result(outcome: .failed(error, isConcurrent: isConcurrent))
        }
    }

    private func outcome(_ stored: ChainStore, _ incoming: IncomingState?) throws(StateError) -> Result.Outcome {
        let (chain, isIncoming): (ChainStore, Bool) = (incoming?.chain ?? stored, incoming != nil)
        let outcome: Result.Outcome
        switch work {
        case .open(let keepsState, let isNew):
            return try storing { () throws(StorageError) in
                if !isNew, let resumed = try Self.resume(chain, isIncoming: isIncoming) { return resumed }
                // If healing in place was abandoned, the stored state matches no block, so it isn't kept.
                let old: BlockID? = isNew && !isIncoming ? nil : try stored.stateHead()?.block
                if keepsState, !isIncoming, let old { return .opened([], StateProgress(since: old), isBuilt: true) }
                // To keep the old state readable, the new one must be downloaded beside it and then copied. A state
                // from the first half of the chain isn't worth that cost.
                let number = old?.number ?? 0
                let isEarly = SyncPlan.isFar(number, from: try stored.head()?.number ?? 0)
                return try Self.begin(besideOld: number > 0 && (isIncoming || !isEarly), stored)
            }
        case .adopt:
            return try storing { () throws(StorageError) in
                guard let incoming else { throw .damaged(reason: "the downloaded state is missing") }
                return try incoming.adopt(maxBytes: Self.bytesPerAdoption)
                    .map { .completed(StatePivot(block: $0.block, root: $0.root)) } ?? .adoptable
            }
        case .check(let items, let content, let request, let since):
            return .checked(try run(StateCheck(items, content, since: since, chain), chain), request)
        case .load:
            try storing { () throws(StorageError) in try chain.loadStagedState() }
            return .loaded
        case .useProofTries(let progress, let pivots):
            try storing { () throws(StorageError) in try chain.loadLastStagedState(keepsNodes: true) }
            // Without a branch node no trie nodes were stored, and building the tries is cheap.
            guard let root = try chain.trieRoot() else { return .scanned(StateScan()) }
            outcome = try finish(root, progress, pivots, chain)
        case .build(let scan, let progress, let pivots): outcome = try build(scan, progress, pivots, chain)
        case .applyLists(let progress, let pivots):
            outcome = try AccessListHealer(progress: progress, pivots: pivots, chain: chain).run()
        case .change(let changes, let progress, let pivots): outcome = try change(changes, progress, pivots, chain)
        }
        if case .completed = outcome, isIncoming { return .adoptable }
        return outcome
    }

    /// Returns where an interrupted download continues; nil if there is none.
    private static func resume(_ chain: ChainStore, isIncoming: Bool) throws(StorageError) -> Result.Outcome? {
        let isBuilt: Bool = try chain.stateHead() != nil
        guard let progress = try chain.stateProgress().flatMap(StateProgress.init(rlp:)) else {
            return isIncoming && isBuilt ? .adoptable : nil
        }
        return .opened(try chain.missingParts(), progress, isBuilt: isBuilt)
    }

    /// Starts the download of a whole new state. With `besideOld`, it is stored beside the old one (`IncomingState`);
    /// otherwise the old one is deleted now.
    private static func begin(besideOld: Bool, _ chain: ChainStore) throws(StorageError) -> Result.Outcome {
        let progress = StateProgress()
        let parts = HashRange.all.split(into: Self.ranges).map { MissingPart.accounts($0) }
        var batch = WriteBatch()
        if besideOld { IncomingState.begin(in: &batch) } else { batch.deleteState() }
        for part in parts { batch.put(part) }
        // With `besideOld`, this only marks the download as unfinished: an `IncomingState` stores its own progress.
        batch.put(stateProgress: progress.rlp)
        try chain.store.write(batch, durable: true)
        if besideOld { try chain.store.compact(.incomingState) } else { try chain.compactState() }
        return .opened(parts, progress, isBuilt: false)
    }

    /// Checks and stores a response.
    private func run(_ check: StateCheck, _ chain: ChainStore) throws(StateError) -> StateCheck {
        var check = check
        try check.run()
        // Healing results aren't written to the tables until `change`.
        if let progress, !check.request.isHealing {
            check.batch.put(stateProgress: (progress + check.counts).rlp)
        }
        let batch = check.batch
        check.batch = WriteBatch()
        try storing { () throws(StorageError) in try chain.store.write(batch, durable: false) }
        return check
    }

    private func build(
        _ scan: StateScan, _ progress: StateProgress, _ pivots: [StatePivot], _ chain: ChainStore
    ) throws(StateError) -> Result.Outcome {
        var scan = scan
        try storing { () throws(StorageError) in
            guard scan.isAtStart else { return }
            if let stopped = try chain.stoppedScan() { return scan = stopped }
            try chain.loadLastStagedState(keepsNodes: false)
        }
        let end: Int = scan.counts.entries + Self.entriesPerScan
        guard let root = try chain.buildTries(&scan, { counts, _ in counts.entries < end }) else {
            return .scanned(scan)
        }
        return try finish(root, progress, pivots, chain)
    }

    private func finish(
        _ root: Hash32, _ progress: StateProgress, _ pivots: [StatePivot], _ chain: ChainStore
    ) throws(StateError) -> Result.Outcome {
        let pivot: StatePivot? = pivots.last { $0.root == root }
        var batch: WriteBatch = WriteBatch()
        // A mixture of several blocks' states is stored under its root, so that no lookup by block finds it.
        batch.finishState(after: pivot?.block ?? BlockID(number: progress.since?.number ?? 0, hash: root), root: root)
        return try Self.commit(batch, reaching: pivot, progress, chain)
    }

    private func change(
        _ changes: StateChanges, _ progress: StateProgress, _ pivots: [StatePivot], _ chain: ChainStore
    ) throws(StateError) -> Result.Outcome {
        let state = try chain.currentState()
        var tries = try StateTries(state)
        try changes.apply(to: &tries, state)
        return try Self.replaceState(by: tries.commit(), progress, pivots, chain)
    }

    /// Applies a diff to the stored state, in one atomic write with the progress. All of its values must come from the
    /// chain that leads to `pivots`.
    static func replaceState(
        by diff: StateDiff, _ progress: StateProgress, _ pivots: [StatePivot], _ chain: ChainStore
    ) throws(StateError) -> Result.Outcome {
        let pivot: StatePivot? = pivots.last { $0.root == diff.root }
        var batch: WriteBatch = WriteBatch()
        if let pivot {
            chain.replaceState(by: diff, after: pivot.block, in: &batch)
        } else {
            try chain.applyRepairStep(diff, number: progress.since?.number ?? 0, in: &batch)
            batch.delete(.missingState, from: [], to: nil)
            for pivot in pivots { batch.put(.changes(since: pivot.block)) }
        }
        return try commit(batch, reaching: pivot, progress, chain)
    }

    /// Writes a state. If it matches no pivot, the sync continues with healing.
    private static func commit(
        _ batch: WriteBatch, reaching pivot: StatePivot?, _ progress: StateProgress, _ chain: ChainStore
    ) throws(StateError) -> Result.Outcome {
        var batch: WriteBatch = batch
        if pivot == nil {
            batch.put(stateProgress: progress.rlp)
        } else {
            batch.delete(.missingState, from: [], to: nil)
        }
        try storing { () throws(StorageError) in try chain.store.write(batch, durable: true) }
        return pivot.map { .completed($0) } ?? .opened([], progress, isBuilt: true)
    }
}

extension ChainStore {
    /// Returns the state in the tables, whichever block it belongs to.
    func currentState() throws(StateError) -> StateReader {
        guard let head = try storing({ () throws(StorageError) in try stateHead() }) else { throw .notKept(.zero) }
        return try state(after: head.block.hash)
    }
}

/// Runs `body`, and wraps its errors in `StateError`.
func storing<Value>(_ body: () throws(StorageError) -> Value) throws(StateError) -> Value {
    do throws(StorageError) { return try body() } catch { throw .storage(error) }
}
