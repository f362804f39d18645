package import StarlingBlocks
import Synchronization

/// The rewinds of a development chain: `evm_revert`, `debug_setHead` and resets.
///
/// A subscription's cursor (`ChainTrail`) can detect a reorg in the database, but not a rewind: a revert erases the
/// abandoned blocks, and the same transactions may then produce blocks with the same hashes. So each cursor counts the
/// rewinds that it has processed, and reads the later ones from this log.
package final class RewindLog: Sendable {
    /// An abandoned block that has logs.
    package struct RemovedBlock: Sendable {
        package let block: Block
        package let receipts: [Receipt]

        package init(block: Block, receipts: [Receipt]) { (self.block, self.receipts) = (block, receipts) }

        /// An estimate of its size in memory.
        package var heldBytes: Int {
            let logs: Int = receipts.lazy.flatMap(\.logs).reduce(0) { $0 + 256 + $1.data.count }
            return block.transactions.reduce(1024 + logs) { $0 + 512 + 2 * $1.size }
        }
    }

    package struct Rewind: Sendable {
        /// The last block that stays in the chain.
        package let ancestor: BlockID
        /// The abandoned blocks that have logs, by ascending number.
        fileprivate var removed: [RemovedBlock]
        /// Abandoned blocks above this one may have logs that `removed` lacks.
        package fileprivate(set) var lastComplete: UInt64

        /// The last removed block whose number is at most `number`.
        package func lastRemoved(upTo number: UInt64) -> RemovedBlock? {
            var (low, high): (Int, Int) = (0, removed.count)
            while low < high {
                let middle: Int = (low + high) / 2
                if removed[middle].block.number <= number { low = middle + 1 } else { high = middle }
            }
            return low > 0 ? removed[low - 1] : nil
        }
    }

    /// What a cursor must do before it reads the database.
    package enum Next: Sendable {
        /// Process this rewind. `index` is its position among all rewinds.
        case follow(Rewind, index: Int)
        /// Wait: the last rewind is still changing the database.
        case wait
        case nothing
    }

    private struct State {
        var rewinds: [Rewind] = []
        /// The index of `rewinds[0]` among all rewinds.
        var first: Int = 0
        /// The number of `rewinds` whose removed blocks were released.
        var released: Int = 0
        var bytes: Int = 0
        var isRewinding: Bool = false
    }

    /// The memory for removed blocks. The oldest are released first, and a cursor that needs them then reports a gap.
    package static let maxBytes: Int = 32 << 20
    /// The maximum number of stored rewinds: far more than can happen in the five minutes that an idle filter lives.
    private static let maxCount: Int = 1 << 20

    private let state: Mutex<State> = Mutex(State())

    package init() {}

    /// The number of rewinds that have begun.
    package var count: Int { state.withLock { $0.first + $0.rewinds.count } }

    /// Records a rewind. Call it before the database changes, and call `end` afterwards.
    ///
    /// - Parameter blocks: those with logs. The list may end once it has `maxBytes`.
    package func begin(to ancestor: BlockID, removing blocks: [RemovedBlock]) {
        state.withLock { state in
            state.isRewinding = true
            let bytes = blocks.reduce(0) { $0 + $1.heldBytes }
            let lastComplete = bytes < Self.maxBytes ? .max : blocks[blocks.count - 1].block.number
            state.rewinds.append(Rewind(ancestor: ancestor, removed: blocks, lastComplete: lastComplete))
            state.bytes += bytes
            let excess: Int = state.rewinds.count > Self.maxCount ? Self.maxCount / 2 : 0
            while state.released < excess || state.bytes > Self.maxBytes && state.released < state.rewinds.count - 1 {
                state.bytes -= state.rewinds[state.released].removed.reduce(0) { $0 + $1.heldBytes }
                if let first = state.rewinds[state.released].removed.first {
                    state.rewinds[state.released].lastComplete = first.block.number - 1
                }
                state.rewinds[state.released].removed = []
                state.released += 1
            }
            state.rewinds.removeFirst(excess)
            (state.first, state.released) = (state.first + excess, state.released - excess)
        }
    }

    package func end() { state.withLock { $0.isRewinding = false } }

    /// - Parameter followed: the number of rewinds that the cursor has followed.
    package func next(after followed: Int) -> Next {
        state.withLock { state in
            let offset: Int = max(0, followed - state.first)
            guard offset < state.rewinds.count else { return state.isRewinding ? .wait : .nothing }
            return .follow(state.rewinds[offset], index: state.first + offset)
        }
    }
}
