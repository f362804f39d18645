package import DevP2P
package import SansIO
package import Storage

/// Carries out the state work of a `SyncPlan`: chooses the pivot, asks whether peers serve its state, and downloads it.
package struct StateSync: Sendable {
    /// Peers keep the states of 128 blocks. The pivot is replaced before it gets as old.
    private static let maxPivotAge: UInt64 = 96
    /// The distance of the pivot from the head: blocks above it may still leave the chain, and some peers may not have them yet.
    static let pivotDistance: UInt64 = 8
    /// How long after a download has added blocks more of them may follow.
    private static let downloadPause = Duration.seconds(2)
    /// How long the blocks between the head and the newest may take to come.
    private static let targetPatience = Duration.seconds(30)

    package var downloader = StateDownloader()
    /// Asks whether peers have a state at all.
    package var inquiry = StateInquiry()
    /// Whether the header of a new pivot is being read.
    private var isChoosing = false
    /// Whether the chain may have left the pivot.
    private var hasPivotLeft = false
    /// Until when blocks that were downloaded wait for their execution.
    package private(set) var postponedUntil: Instant?

    package init() {}

    /// Whether downloaded blocks join the chain without being executed for now, and whether those that did wait a little longer. They
    /// are executed after all if the chain doesn't turn out to be as long as peers say, or if no peer has a state.
    ///
    /// So a claim decides about nothing: the state that is here stays until blocks with valid seals show that it is far behind, and a
    /// peer has shown another one.
    ///
    /// - Parameters:
    ///   - state: the block after which the state is; nil if there is none.
    ///   - head: the number of the head of the chain.
    ///   - target: the number of the last block of the chain that is being downloaded, as peers say; nil if none is.
    package mutating func postpones(
        after state: BlockID?, head: UInt64, target: UInt64?, now: Instant
    ) -> (downloads: Bool, execution: Bool) {
        if let moment = postponedUntil, moment <= now { postponedUntil = nil }
        guard !downloader.isActive, downloader.hasPeers, let state else { return (false, false) }
        let isFar = target.map { SyncPlan.isFar(state.number, from: $0) } ?? false
        return (isFar, postponedUntil != nil && (isFar || SyncPlan.isFar(state.number, from: head)))
    }

    /// Blocks were downloaded and joined the chain without being executed.
    package mutating func postponed(now: Instant) { postponedUntil = now + Self.downloadPause }

    /// The number of the block whose state to ask peers for from now on; nil to go on as before. Then call `choosePivot`.
    ///
    /// - Parameter inquires: whether the plan asks for proof that peers serve a state. The others are as for `nextPivot`.
    package mutating func nextBlock(inquires: Bool, head: UInt64, target: UInt64, age: Duration) -> UInt64? {
        nextPivot(head: head, target: target, age: age) ?? nextInquiry(isWanted: inquires, head: head, target: target)
    }

    /// The number of the block whose state to ask peers for, before the one that is here is given up for it; nil to go on as before.
    private mutating func nextInquiry(isWanted: Bool, head: UInt64, target: UInt64) -> UInt64? {
        guard isWanted, !downloader.isActive else {
            inquiry.stop()
            return nil
        }
        let oldest = inquiry.pivot.map { hasPivotLeft ? 1 : $0.block.number + Self.maxPivotAge } ?? 1
        guard !isChoosing, head >= oldest, target - head <= Self.pivotDistance else { return nil }
        return head - min(head - 1, Self.pivotDistance)
    }

    /// The number of the block whose state to ask peers for from now on; nil to go on as before.
    ///
    /// - Parameters:
    ///   - head: the number of the head of the chain.
    ///   - target: the number of the newest block, as peers say, which isn't below it.
    ///   - age: for how long the head has been the same. After a while, what peers say isn't believed any more.
    package func nextPivot(head: UInt64, target: UInt64, age: Duration = .zero) -> UInt64? {
        let oldest = downloader.pivot.map { hasPivotLeft ? 1 : $0.block.number + Self.maxPivotAge } ?? 1
        // Peers don't have the states of blocks that are far from the newest.
        let isNear = target - head <= Self.pivotDistance || age >= Self.targetPatience
        guard downloader.isActive, !isChoosing, head >= oldest, isNear else { return nil }
        return head - min(head - 1, Self.pivotDistance)
    }

    /// Whether a peer supports `snap`, and hasn't failed to serve the wanted state.
    package func mayServe(_ connection: ConnectionID) -> Bool {
        guard let peer = downloader.peers[connection] else { return false }
        return downloader.isActive ? !peer.isFailing : inquiry.pivot == nil || inquiry.isOffered
    }

    /// The header of a new pivot is being read.
    package mutating func choosePivot() { (isChoosing, hasPivotLeft) = (true, false) }

    /// - Parameter pivot: nil if the chain has no such block any more.
    package mutating func pivotChosen(_ pivot: StatePivot?, now: Instant) {
        isChoosing = false
        guard let pivot else { return }
        if downloader.isActive { return downloader.follow(pivot, now: now) }
        inquiry.ask(for: pivot, now: now)
        if postponedUntil != nil { postponed(now: now) }
    }

    /// All blocks above this number have left the chain, and others may have taken their place.
    package mutating func chainReturned(to number: UInt64) {
        if isChoosing || downloader.pivot?.block.number ?? 0 > number { hasPivotLeft = true }
    }
}
