import Execution
import KeyValue
import Storage
import Synchronization

/// The state after the last imported block, with its cache. An import that builds on that block continues with it.
///
/// Without it each block of a branch would cost as much as all blocks of the branch before it, because the tables hold the state of the
/// head only.
package final class KeptState: Sendable {
    let block: ChainHead
    /// Whether it is the state of a side branch, which reads from a snapshot, and so stays valid while the head moves.
    package let isPinned: Bool
    /// The state's head when the import ended.
    private let tables: StateHead
    private let isReadFromTables: Bool
    /// Imports don't overlap, so the lock is never contended.
    private let state: Mutex<WorldState?>

    init(_ state: WorldState, after block: ChainHead, tables: StateHead, isPinned: Bool) {
        (self.block, self.tables, self.isPinned) = (block, tables, isPinned)
        isReadFromTables = state.isReadFromTables
        self.state = Mutex(state)
    }

    /// Moves the state out; later calls return nil. If it were shared, each block would copy the whole cache on its first write.
    func take() -> WorldState? { state.withLock { $0.take() } }

    /// Whether the state is still that after the block, although it reads what it lacks from the store itself.
    func isRight(in chain: ChainStore) throws(StorageError) -> Bool {
        guard let now = try chain.stateHead() else { return false }
        // The tables may have moved by what this state has in memory, and by nothing else.
        return now.block == tables.block || now.block.hash == block.hash && isReadFromTables
    }
}
