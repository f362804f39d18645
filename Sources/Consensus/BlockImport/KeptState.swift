import ConsensusPort
import Execution
import KeyValue
import Storage

/// The state after the last imported block, with what was read of it. An import that builds on that block goes on with it.
///
/// Without it each block of a branch would cost as much as all blocks of the branch before it, because the tables hold the state of the
/// head only.
package struct KeptState: Sendable {
    let block: ChainHead
    let state: WorldState
    /// The state's head when the import ended.
    private let tables: StateHead
    /// Whether it is the state of a side branch, which reads from a snapshot, and so stays valid while the head moves.
    package let isPinned: Bool

    init(_ state: WorldState, after block: ChainHead, tables: StateHead, isPinned: Bool) {
        (self.state, self.block, self.tables, self.isPinned) = (state, block, tables, isPinned)
    }

    /// Whether the state is still that after the block, although it reads what it lacks from the store itself.
    func isRight(in chain: ChainStore) throws(StorageError) -> Bool {
        guard let now = try chain.stateHead() else { return false }
        // The tables may have moved by what this state has in memory, and by nothing else.
        return now.block == tables.block || now.block.hash == block.hash && state.isReadFromTables
    }
}
