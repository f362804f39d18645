import StarlingStorage

/// The sync planner: a pure function from `SyncFacts` to the next work and a status.
///
/// - The head never waits for history. Blocks whose bodies aren't needed or available join the chain as headers, and leave a
///   gap that is backfilled later.
/// - If the state can't reach the head, a new one is downloaded. If no peer serves it, the chain is executed instead.
/// - Peers' claims never discard a usable state: a peer must first prove that it serves a newer one.
package struct SyncPlan: Hashable, Sendable {
    package enum StateWork: Hashable, Sendable {
        case none
        /// Ask peers for proof that they serve a recent state.
        case inquire
        /// Download a state. With `keepsState`, the stored state is healed in place, so
        /// only the differences are downloaded.
        case download(keepsState: Bool)
        /// Give up the download, and execute the stored blocks.
        case abandon
    }

    /// The peers that the current stage needs.
    package enum PeerNeed: Hashable, Sendable {
        case none
        case stateServers
        /// Different peers, because the sync has stalled with the current ones.
        case others
    }

    /// The time without progress after which a stage is reported, and missing bodies count as unavailable.
    static let stallTime: Duration = .seconds(60)
    /// How long to wait for another peer if all connected ones have pruned a block.
    static let prunedPatience: Duration = .seconds(5)
    /// With fewer blocks, executing them is faster than downloading a state.
    static let minBlocks: UInt64 = 64
    /// The minimum of `--history`. Deeper reorgs are unheard of on chains that finalize after two epochs.
    package static let minHistory: UInt64 = 128
    /// A node that doesn't execute downloads the state again at this lag. Applying access lists normally keeps the lag
    /// smaller.
    private static let maxLag: UInt64 = 1_024
    /// A state of this age differs so much from a recent one that it isn't kept.
    private static let maxKeptAge: UInt64 = 65_536

    /// Trusted blocks below this number join the chain without waiting for their bodies.
    package private(set) var bodiesFrom: UInt64 = 0
    /// On a chain whose seals the node checks itself: whether blocks join as headers if all peers have pruned their bodies.
    package private(set) var skipsPrunedBodies: Bool = false
    package private(set) var state: StateWork = .none
    /// The blocks to backfill; empty while the head or the state needs the bandwidth, or the disk space.
    package private(set) var backfill: Range<UInt64> = 0..<0
    package private(set) var peerNeed: PeerNeed = .none
    package private(set) var status: SyncStatus = SyncStatus()

    package init() {}

    package init(_ facts: SyncFacts, _ clocks: SyncClocks) {
        bodiesFrom = Self.bodiesFrom(facts, clocks)
        if let block = facts.prunedBlock, facts.mayDownloadState, facts.hasStatePeers {
            skipsPrunedBodies = Self.isUnavailable(block, to: .bodies, facts, clocks)
        }
        state = Self.stateWork(facts, clocks)
        (status.progress, status.pivot, status.isExecuting) = (facts.progress, facts.pivot, facts.isExecuting)
        if state != .none || facts.wantsStateServers { peerNeed = .stateServers }
        let wanted = facts.pausesHistory && !clocks.isStateStarved ? 0..<0 : facts.wantedGap
        backfill = facts.isDiskLow ? 0..<0 : wanted
        status.isBackfillResumed = facts.gaps.end <= clocks.settledGapEnd
        let active = SyncStatus.Stage.allCases.filter { facts.cursor(of: $0) != nil }
        let stalled: SyncStatus.Stage? = active.first { clocks.wait(of: $0) >= Self.stallTime }
        status.stage = stalled ?? active.first
        if status.stage == .history {
            let complete: UInt64 = facts.head - min(facts.head, UInt64(wanted.count))
            status.history = DownloadProgress(current: complete, target: facts.head)
        }
        // A starved state download waits for backfill too, and can only be replaced by executing the whole history.
        if backfill != wanted, !wanted.isEmpty, status.stage == .history || clocks.isStateStarved {
            status.obstacle = .diskLow(fittingHistory: clocks.isStateStarved ? nil : Self.fittingHistory(facts))
            return
        }
        guard let stalled else { return }
        status.obstacle = Self.obstacle(of: stalled, facts, isInquiring: state == .inquire)
        if status.isHeadStalled, status.obstacle?.isCausedByPeers == true { peerNeed = .others }
        switch status.obstacle {
        case .pruned, .stateUnreachable:
            status.needsSnap = !facts.mayDownloadState
            status.isArchive = facts.isArchive
        default: break
        }
    }

    /// Estimates whether downloading a state is faster than executing the blocks from `state` up to `target`.
    ///
    /// The lag must exceed both `minBlocks` and the state's own block number, so the node has executed less than half
    /// of the chain. A node that has executed most blocks is assumed to finish the rest sooner than a download.
    package static func isFar(_ state: UInt64, from target: UInt64) -> Bool {
        target > state && target - state > max(minBlocks, state)
    }

    /// Returns a history length that fits a disk which is low now; nil if it would be below the minimum. It is a tenth
    /// below what is stored, because new blocks tend to be larger than old ones.
    private static func fittingHistory(_ facts: SyncFacts) -> UInt64? {
        let kept = (max(1, facts.historyStart) ..< .max).clamped(to: 0..<facts.head + 1)
        let stored = UInt64(facts.gaps.ranges.reduce(kept.count) { $0 - $1.clamped(to: kept).count })
        let length = stored - stored / 10
        return length >= minHistory ? length : nil
    }

    private static func bodiesFrom(_ facts: SyncFacts, _ clocks: SyncClocks) -> UInt64 {
        guard facts.keepsBodies else { return .max }
        // A node that executes blocks and may not download a state needs every body.
        guard let top = facts.linked, facts.mayDownloadState || !facts.isExecuting else { return 0 }
        let replacesState: Bool =
            switch facts.state {
            case .absent, .unfinished, .downloading, .unreachable: true
            case .atHead, .behind, .awaitingBlock:
                !facts.isExecuting || facts.hasStatePeers && isFar(facts.stateBlock ?? 0, from: top)
            }
        if facts.mayDownloadState, replacesState, top > facts.head + minBlocks { return top + 1 }
        if let missing = facts.firstMissingBody, missing <= top, isUnavailable(missing, to: .bodies, facts, clocks) {
            return top + 1
        }
        return facts.isExecuting ? 0 : min(facts.historyFloor, top + 1)
    }

    private static func stateWork(_ facts: SyncFacts, _ clocks: SyncClocks) -> StateWork {
        if facts.state == .unfinished { return .download(keepsState: false) }
        if clocks.isStateStarved, facts.gaps.ranges.isEmpty { return .abandon }
        guard facts.mayDownloadState, facts.cursor(of: .state) == nil else { return .none }
        guard let block = facts.stateBlock else { return .download(keepsState: false) }
        let lag: UInt64 = facts.proven - min(facts.proven, block)
        let repair: StateWork = .download(keepsState: block > 0 && lag < maxKeptAge)
        if case .unreachable = facts.state { return repair }
        guard facts.isExecuting else { return block == 0 || lag > maxLag ? repair : .none }
        if isFar(block, from: facts.head) {
            return facts.isStateOffered && isFar(block, from: facts.proven) ? .download(keepsState: false) : .inquire
        }
        guard case .awaitingBlock = facts.state, facts.head > block + PivotChoice.distance,
            isUnavailable(block + 1, to: .execution, facts, clocks)
        else { return .none }
        return facts.isStateOffered ? repair : .inquire
    }

    private static func isUnavailable(
        _ block: UInt64, to stage: SyncStatus.Stage, _ facts: SyncFacts, _ clocks: SyncClocks
    ) -> Bool {
        guard let oldest = facts.oldestOffered else { return false }
        return clocks.wait(of: stage, withPeers: true) >= (block < oldest ? prunedPatience : stallTime)
    }

    private static func obstacle(of stage: SyncStatus.Stage, _ facts: SyncFacts, isInquiring: Bool)
        -> SyncStatus.Obstacle
    {
        let cursor: UInt64 = facts.cursor(of: stage) ?? 0
        func missing(_ block: UInt64) -> SyncStatus.Obstacle {
            facts.oldestOffered.map { block < $0 ? .pruned(block, oldestOffered: $0) : .notDelivered(block) }
                ?? .noPeers
        }
        switch (stage, facts.state) {
        case (.execution, .behind): return .failure(cursor + 1)
        case (.execution, .awaitingBlock) where isInquiring && facts.hasStatePeers: return .stateNotServed
        case (.execution, .awaitingBlock): return missing(cursor + 1)
        case (.execution, _): return .stateUnreachable
        case (.bodies, _) where cursor > facts.linked ?? .max: return .failure(facts.head + 1)
        case (.bodies, _) where facts.prunedBlock != nil && facts.mayDownloadState && !facts.hasStatePeers:
            return .noStatePeers
        case (.state, .downloading(_, waitsFor: .localWork)): return .localWork
        case _ where facts.oldestOffered == nil: return .noPeers
        case (.headers, _): return .notDelivered(max(cursor, 1) - 1)
        case (.bodies, _), (.history, _): return missing(cursor)
        case (.state, _) where !facts.hasStatePeers: return .noStatePeers
        case (.state, .downloading(_, let obstacle)): return obstacle
        case (.state, _): return .stateNotServed
        }
    }
}
