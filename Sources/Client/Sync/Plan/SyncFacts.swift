package import StarlingSansIO
package import StarlingStorage

/// The input of `SyncPlan`: the options, what is stored, what is trusted, and what peers offer.
package struct SyncFacts: Sendable {
    /// The stored state.
    package enum State: Hashable, Sendable {
        case absent
        /// A download was interrupted by a restart.
        case unfinished
        /// It is being downloaded. `progress` changes whenever something arrives; `waitsFor` explains a lack of progress.
        case downloading(progress: UInt64, waitsFor: SyncStatus.Obstacle = .stateNotServed)
        case atHead
        /// It is the state after this block, and follows the chain.
        case behind(UInt64)
        /// It is the state after this block, and the next block's body or access list is missing.
        case awaitingBlock(UInt64)
        /// It is the state after this block, and no stored blocks lead from it to the head.
        case unreachable(UInt64)
    }

    // MARK: Options

    package var keepsBodies: Bool = true
    package var isExecuting: Bool = true
    /// Whether the state may come from peers (`--sync snap`).
    package var mayDownloadState: Bool = false
    /// Whether the node keeps all states, which a state download would delete.
    package var isArchive: Bool = false
    /// `NodeConfiguration.timeoutScale`.
    var timeoutScale: Int = 1
    /// The oldest block whose history is wanted.
    package var historyFloor: UInt64 = 0

    // MARK: Stored

    package var head: UInt64 = 0
    package var state: State = .atHead
    package var gaps: HistoryGaps = HistoryGaps()
    /// The lowest trusted block that lacks its body and isn't left to backfill; nil until it is known.
    package var firstMissingBody: UInt64?
    /// Whether whole blocks are being downloaded, on a chain whose seals the node checks itself.
    package var isDownloadingBlocks: Bool = false
    /// On such a chain, the next block if all peers have pruned its body.
    package var prunedBlock: UInt64?
    /// The last block of the chain that is being downloaded; nil if none is. It is only reported, as it may be a peer's claim.
    package var target: UInt64?
    /// The block whose state is being downloaded.
    package var pivot: UInt64?
    /// The number of accounts and slots that the download has stored.
    package var downloadedEntries: UInt64 = 0
    /// The oldest block that isn't pruned.
    package var historyStart: UInt64 = 0
    /// Whether the disk has only the space left that following the head needs.
    package var isDiskLow: Bool = false

    // MARK: Trusted

    /// The highest trusted block whose headers are linked to the local chain, while it hasn't joined that chain.
    package var linked: UInt64?
    /// The lowest header of a trusted chain that isn't linked yet.
    package var unlinked: UInt64?
    /// The newest block that is proven to be in the chain, by seals or by the operator's trust. Peers' claims don't count.
    package var proven: UInt64 = 0

    // MARK: Peers

    /// The oldest block whose body is offered by the peers whose chains reach `neededBlock`; nil without peers.
    package var oldestOffered: UInt64?
    package var hasStatePeers: Bool = false
    /// Whether a peer has proven that it serves a recent state.
    package var isStateOffered: Bool = false

    package init() {}

    /// The block of the stored state; nil if there is no complete state.
    var stateBlock: UInt64? {
        switch state {
        case .absent, .unfinished, .downloading: nil
        case .atHead: head
        case .behind(let number), .awaitingBlock(let number), .unreachable(let number): number
        }
    }

    /// How far the chain is from the target, or else the executed state from the head; nil if neither is behind.
    var progress: DownloadProgress? {
        if let target { return DownloadProgress(current: head, target: max(head, target)) }
        guard isExecuting, state != .atHead else { return nil }
        return DownloadProgress(current: min(stateBlock ?? 0, head), target: head)
    }

    /// The part of the newest gap whose history is wanted.
    var wantedGap: Range<UInt64> {
        keepsBodies ? gaps.ranges.last?.clamped(to: max(1, historyFloor) ..< .max) ?? 0..<0 : 0..<0
    }

    /// The block whose body is needed most urgently; 0 if none is.
    package var neededBlock: UInt64 {
        if let block = cursor(of: .bodies) { return block }
        if case .awaitingBlock(let block) = state { return block + 1 }
        return wantedGap.last ?? 0
    }

    /// Whether many known blocks have yet to join the chain.
    var isCatchingUp: Bool { isDownloadingBlocks || linked ?? 0 > head + SyncPlan.minBlocks }

    /// Whether the head or the state needs the bandwidth of history backfill.
    var pausesHistory: Bool { cursor(of: .state) != nil || isCatchingUp }

    /// How long a state download may go without progress before the node executes the chain instead; nil if it can't, or
    /// peers can't be asked yet. The wait is a low estimate of what the change costs, so that it never costs much more.
    var statePatience: Duration? {
        guard pivot != nil, !isCatchingUp, isExecuting, keepsBodies, max(historyFloor, historyStart) <= 1,
            oldestOffered != nil
        else { return nil }
        let cost = (mayDownloadState ? Double(head) * 10e-3 : 0) + Double(downloadedEntries) * 20e-6
        return .seconds(15) * timeoutScale + .seconds(min(cost, 1e6))
    }

    /// Whether a state is being downloaded, or would be if a peer served one.
    var wantsStateServers: Bool {
        cursor(of: .state) != nil || mayDownloadState && SyncPlan.isFar(stateBlock ?? 0, from: proven)
    }

    /// The position of a stage; nil if it has no work.
    func cursor(of stage: SyncStatus.Stage) -> UInt64? {
        switch (stage, state) {
        case (.headers, _): unlinked
        case (.bodies, _): linked.map { _ in max(head + 1, firstMissingBody ?? 0) } ?? prunedBlock
        case (.state, .downloading(let progress, _)): progress
        case (.state, _), (.execution, .atHead), (.execution, .downloading): nil
        // Whether to execute or to download a state is decided near the head.
        case (.execution, _): isExecuting && !(mayDownloadState && isCatchingUp) ? stateBlock ?? 0 : nil
        // Backfill pauses at the oldest block that peers offer, which isn't reported as a stall.
        case (.history, _): pausesHistory ? nil : wantedGap.last.flatMap { $0 >= oldestOffered ?? 0 ? $0 : nil }
        }
    }
}

/// Measures how long each stage has gone without progress.
package struct SyncClocks: Sendable {
    private var stages: [(cursor: UInt64, since: Instant)?] = SyncStatus.Stage.allCases.map { _ in nil }
    private var hasPeersSince: Instant?
    /// Since when the state download has waited for peers without progress, and how long it may.
    private var stateWait: (since: Instant, patience: Duration)?
    /// The value of `HistoryGaps.end` when the node was last at the head with its backfill complete, paused or stalled.
    private(set) var settledGapEnd: UInt64 = 0
    private var now: Instant = Instant(nanoseconds: .min)

    package init() {}

    package mutating func update(_ facts: SyncFacts, now: Instant) {
        self.now = now
        hasPeersSince = facts.oldestOffered == nil ? nil : hasPeersSince ?? now
        for (index, stage) in SyncStatus.Stage.allCases.enumerated() {
            let cursor: UInt64? = facts.cursor(of: stage)
            if cursor != stages[index]?.cursor { stages[index] = cursor.map { ($0, now) } }
        }
        let progressedAt = now + (.zero - wait(of: .state))
        stateWait = facts.statePatience.map { (max(stateWait?.since ?? now, progressedAt), $0) }
        guard facts.progress == nil, !facts.pausesHistory else { return }
        if facts.cursor(of: .history) == nil || wait(of: .history) >= SyncPlan.stallTime {
            settledGapEnd = facts.gaps.end
        }
    }

    /// The next time at which the plan may change without any other input.
    package var deadline: Instant? {
        .earliest(stallDeadline, isStateStarved ? nil : stateWait.map { $0.since + $0.patience })
    }

    /// Whether the state download has waited for `SyncFacts.statePatience`.
    var isStateStarved: Bool { stateWait.map { $0.since + $0.patience <= now } ?? false }

    private var stallDeadline: Instant? {
        stages.lazy.compactMap { $0?.since }.flatMap { [hasPeersSince] (since: Instant) -> [Instant] in
            let asked: Instant = max(since, hasPeersSince ?? since)
            return [since + SyncPlan.stallTime, asked + SyncPlan.prunedPatience, asked + SyncPlan.stallTime]
        }
        .filter { [now] in $0 > now }.min()
    }

    /// Returns the time since a stage's last progress.
    ///
    /// - Parameter withPeers: whether only the time with peers counts.
    func wait(of stage: SyncStatus.Stage, withPeers: Bool = false) -> Duration {
        guard let index = SyncStatus.Stage.allCases.firstIndex(of: stage), let since = stages[index]?.since else {
            return .zero
        }
        return now - (withPeers ? max(since, hasPeersSince ?? now) : since)
    }
}
