package import DevP2P
package import SansIO
package import Storage

/// Performs the state work of a `SyncPlan`: chooses the pivot, asks whether peers serve its state, and downloads it.
///
/// `EthNode` drives this type with the plan from `SyncCoordinator`, and reads the header of each new pivot for it.
package struct StateSync: Sendable {
    /// Peers keep the states of 128 blocks. The pivot is replaced before it reaches that age.
    private static let maxPivotAge: UInt64 = 96
    /// The distance of the pivot from the head: blocks above it may still be reorganized, and some peers may not have
    /// them yet.
    static let pivotDistance: UInt64 = 8
    /// How long execution waits for further blocks after a downloaded batch.
    private static let downloadPause = Duration.seconds(2)
    /// How long to wait for the blocks between the head and the peers' claimed target.
    private static let targetPatience = Duration.seconds(30)

    package var downloader = StateDownloader()
    /// Checks that peers serve a state at all.
    package var inquiry = StateInquiry()
    /// Whether the header of a new pivot is being read.
    private var isChoosing = false
    /// Whether a reorg may have removed the pivot from the canonical chain.
    private var isPivotReorged = false
    /// Until when the execution of downloaded blocks is postponed.
    package private(set) var postponedUntil: Instant?

    package init() {}

    /// Returns whether to add downloaded blocks without executing them, and whether to keep postponing the execution of
    /// those already added. They are executed after all if the chain is shorter than peers claim, or if no peer serves
    /// a state.
    ///
    /// A claim alone therefore changes nothing: the local state is kept until blocks with valid seals show that it is
    /// far behind, and a peer has proven that it serves a newer one.
    ///
    /// - Parameters:
    ///   - state: the block of the stored state; nil if there is none.
    ///   - head: the number of the head of the chain.
    ///   - target: the number of the last block of the chain that is being downloaded, as peers claim; nil if none is.
    package mutating func postpones(
        after state: BlockID?, head: UInt64, target: UInt64?, now: Instant
    ) -> (downloads: Bool, execution: Bool) {
        if let moment = postponedUntil, moment <= now { postponedUntil = nil }
        guard !downloader.isActive, downloader.hasPeers, let state else { return (false, false) }
        let isFar = target.map { SyncPlan.isFar(state.number, from: $0) } ?? false
        return (isFar, postponedUntil != nil && (isFar || SyncPlan.isFar(state.number, from: head)))
    }

    /// Records that downloaded blocks were added without execution.
    package mutating func postponed(now: Instant) { postponedUntil = now + Self.downloadPause }

    /// Returns the number of the next pivot, for the download or the inquiry; nil for no change. Then call
    /// `choosePivot`.
    ///
    /// - Parameter inquires: whether the plan asks for proof that peers serve a state. The other parameters are as for
    ///   `nextPivot`.
    package mutating func nextBlock(inquires: Bool, head: UInt64, target: UInt64, age: Duration) -> UInt64? {
        nextPivot(head: head, target: target, age: age) ?? nextInquiry(isWanted: inquires, head: head, target: target)
    }

    /// Returns the number of the block for the next inquiry; nil for no change.
    private mutating func nextInquiry(isWanted: Bool, head: UInt64, target: UInt64) -> UInt64? {
        guard isWanted, !downloader.isActive else {
            inquiry.stop()
            return nil
        }
        let oldest = inquiry.pivot.map { isPivotReorged ? 1 : $0.block.number + Self.maxPivotAge } ?? 1
        guard !isChoosing, head >= oldest, target - head <= Self.pivotDistance else { return nil }
        return head - min(head - 1, Self.pivotDistance)
    }

    /// Returns the number of the download's next pivot; nil for no change.
    ///
    /// - Parameters:
    ///   - head: the number of the head of the chain.
    ///   - target: the number of the newest block that peers claim; at least `head`.
    ///   - age: how long the head has been unchanged. After `targetPatience`, `target` is ignored.
    package func nextPivot(head: UInt64, target: UInt64, age: Duration = .zero) -> UInt64? {
        let oldest = downloader.pivot.map { isPivotReorged ? 1 : $0.block.number + Self.maxPivotAge } ?? 1
        // Peers don't have the states of blocks that are far from the newest.
        let isNear = target - head <= Self.pivotDistance || age >= Self.targetPatience
        guard downloader.isActive, !isChoosing, head >= oldest, isNear else { return nil }
        return head - min(head - 1, Self.pivotDistance)
    }

    /// Whether a peer supports `snap`, and hasn't failed to serve the wanted state. While a state is needed, peers for
    /// which this is false may be replaced.
    package func mayServe(_ connection: ConnectionID) -> Bool {
        guard let peer = downloader.peers[connection] else { return false }
        return downloader.isActive ? !peer.isFailing : inquiry.pivot == nil || inquiry.isOffered
    }

    /// Records that the header of a new pivot is being read.
    package mutating func choosePivot() { (isChoosing, isPivotReorged) = (true, false) }

    /// - Parameter pivot: nil if the chain has no such block any more.
    package mutating func pivotChosen(_ pivot: StatePivot?, now: Instant) {
        isChoosing = false
        guard let pivot else { return }
        if downloader.isActive { return downloader.follow(pivot, now: now) }
        inquiry.ask(for: pivot, now: now)
        if postponedUntil != nil { postponed(now: now) }
    }

    /// Records a reorg or rewind that has removed all canonical blocks above this number.
    package mutating func chainReturned(to number: UInt64) {
        let pivot = downloader.isActive ? downloader.pivot : inquiry.pivot
        if isChoosing || pivot?.block.number ?? 0 > number { isPivotReorged = true }
    }
}
