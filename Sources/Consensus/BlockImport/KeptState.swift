import Execution
import KeyValue
import Storage
import Synchronization

/// The in-memory state after the last imported block, if the state tables don't hold it. An import that builds on that
/// block reuses it.
///
/// The tables hold only the head's state, so without this, each block of a side branch would replay the changes of all
/// earlier blocks of the branch.
package final class KeptState: Sendable {
    let block: ChainHead
    /// Whether it is the state of a side branch, which reads from a snapshot, and so stays valid while the head moves.
    package let isPinned: Bool
    /// The block of the state tables when the import ended.
    private let tables: StateHead
    /// Imports don't overlap, so the lock is never contended.
    private let state: Mutex<WorldState?>

    init(_ state: WorldState, after block: ChainHead, tables: StateHead, isPinned: Bool) {
        (self.block, self.tables, self.isPinned) = (block, tables, isPinned)
        self.state = Mutex(state)
    }

    /// Moves the state out; later calls return nil. If it were shared, each block would copy all of it on its first write.
    func take() -> WorldState? { state.withLock { $0.take() } }

    /// Whether the state is still valid. It reads through to the live store, so the tables must not have moved.
    func isRight(in chain: ChainStore) throws(StorageError) -> Bool { try chain.stateHead()?.block == tables.block }
}
