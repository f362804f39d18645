import Execution
import KeyValue
import Storage
import Synchronization

/// The state after the last imported block, if the tables don't hold it. An import that builds on that block continues with it.
///
/// Without it each block of a branch would cost as much as all blocks of the branch before it, because the tables hold the state of the
/// head only.
package final class KeptState: Sendable {
    let block: ChainHead
    /// Whether it is the state of a side branch, which reads from a snapshot, and so stays valid while the head moves.
    package let isPinned: Bool
    /// The state's head when the import ended.
    private let tables: StateHead
    /// Imports don't overlap, so the lock is never contended.
    private let state: Mutex<WorldState?>

    init(_ state: WorldState, after block: ChainHead, tables: StateHead, isPinned: Bool) {
        (self.block, self.tables, self.isPinned) = (block, tables, isPinned)
        self.state = Mutex(state)
    }

    /// Moves the state out; later calls return nil. If it were shared, each block would copy all of it on its first write.
    func take() -> WorldState? { state.withLock { $0.take() } }

    /// Whether the state is still that after the block, although it reads what it lacks from the store itself.
    func isRight(in chain: ChainStore) throws(StorageError) -> Bool { try chain.stateHead()?.block == tables.block }
}
