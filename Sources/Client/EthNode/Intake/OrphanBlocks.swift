import StarlingBlocks
import StarlingDevP2P
import StarlingSansIO
import StarlingStorage

/// Checked blocks that wait for their parents, with a share for each peer.
///
/// A compact block that is assembled from the pool can overtake a parent whose transactions must be requested. Keeping
/// it saves the round trips of a download. The downloader is also notified of each orphan, so it fetches those that
/// don't fit here.
struct OrphanBlocks: Sendable {
    private static let limits = TurnQueue<ConnectionID, CheckedBlock>.Limits(
        maxCount: 32, maxBytes: 16 << 20, shareCount: 4, shareBytes: 4 << 20)

    private var queue = TurnQueue<ConnectionID, CheckedBlock>(limits: Self.limits)

    mutating func insert(_ checked: CheckedBlock) {
        _ = queue.append(checked, bytes: checked.block.heldBytes, of: checked.source.peer.connection)
    }

    /// Removes and returns the children of imported blocks. Discards the orphans that were imported themselves, or that
    /// are now too far from the head.
    mutating func takeChildren(of imported: [ChainHead], head: UInt64) -> [CheckedBlock] {
        guard !queue.isEmpty else { return [] }
        let hashes = Set(imported.map(\.hash))
        _ = take { hashes.contains($0.block.hash) || !BlockIntake.isNear($0.block.number, head: head) }
        return take { hashes.contains($0.block.header.parentHash) }
    }

    mutating func removeAll(of connection: ConnectionID) { _ = take { $0.source.peer.connection == connection } }

    private mutating func take(where isTaken: (CheckedBlock) -> Bool) -> [CheckedBlock] {
        var taken: [CheckedBlock] = []
        var kept = OrphanBlocks()
        while let checked = queue.popFirst() {
            if isTaken(checked) { taken.append(checked) } else { kept.insert(checked) }
        }
        self = kept
        return taken
    }
}
