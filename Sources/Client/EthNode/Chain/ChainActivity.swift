import StarlingEngines
import StarlingGossip
import StarlingSansIO
import StarlingStorage

/// Statistics of a chain since its node started, for metrics.
package struct ChainActivity: Hashable, Sendable {
    /// The number of reorganizations.
    package var reorganisations: UInt64 = 0
    /// The number of blocks that left the canonical chain by reorganizations.
    package var undoneBlocks: UInt64 = 0
    /// The largest number of blocks that left the canonical chain by a single reorganization.
    package var deepestReorganisation = 0
    /// The number of new blocks in the store, on all branches, including those sealed by this node.
    package var importedBlocks: UInt64 = 0
    /// The number of imported blocks that were produced out of turn. Each is a missed slot.
    package var outOfTurnBlocks: UInt64 = 0
    /// The delay from the header's timestamp to the end of the import, for blocks that peers have pushed.
    package var delaySinceTimestamp = DelayHistogram()
    /// The delay from the first announcement or arrival to the end of the import, for blocks that peers have pushed.
    package var delaySinceHeard = DelayHistogram()

    mutating func record(_ work: ChainQueue.Work, _ result: ChainJobResult, _ node: ChainContext) {
        let new = result.outcome.imported.dropFirst(result.outcome.knownCount)
        importedBlocks += UInt64(new.count)
        outOfTurnBlocks += UInt64(new.count { !node.rules.isInTurn($0.header) })
        recordReorganization(undone: result.outcome.droppedBlocks)
        guard case .pushed = work, let head = new.last else { return }
        delaySinceTimestamp.note(node.unixTime - Instant(unixSeconds: head.timestamp))
        guard let arrival = node.blockArrivals.last(where: { $0.hash == head.hash }),
            let heard = arrival.announced ?? arrival.received
        else { return }
        delaySinceHeard.note(node.now - heard)
    }

    private mutating func recordReorganization(undone: Int) {
        guard undone > 0 else { return }
        reorganisations += 1
        undoneBlocks += UInt64(undone)
        deepestReorganisation = max(deepestReorganisation, undone)
    }
}
