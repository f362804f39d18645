import StarlingExecution
import StarlingPrimitives
import Synchronization

/// The in-memory state after the last block that was executed on a side branch. An import that builds on that block reuses it.
///
/// The tables hold only the head's state, so without this, each block of a side branch would replay the changes of all
/// earlier blocks of the branch. The state reads from a snapshot of the store, and so stays valid while the head moves.
package final class KeptState: Sendable {
    /// The number of blocks after which a branch's state is read anew, so that its snapshot doesn't retain deleted records for ever.
    private static let maxBlocks: Int = 4_096

    let block: Hash32
    /// The number of blocks that were executed on the state.
    let blockCount: Int
    /// Imports don't overlap, so the lock is never contended.
    private let state: Mutex<WorldState?>

    init(_ state: WorldState, after block: Hash32, blockCount: Int) {
        self.block = block
        self.blockCount = blockCount
        self.state = Mutex(state)
    }

    /// Moves the state out; later calls return nil. If it were shared, each block would copy all of it on its first write.
    ///
    /// - Parameter maxCached: the `cachedCount` above which the state is discarded instead.
    func take(maxCached: Int = .max) -> WorldState? {
        guard let state = state.withLock({ $0.take() }), blockCount < Self.maxBlocks else { return nil }
        return state.cachedCount <= maxCached ? state : nil
    }
}
