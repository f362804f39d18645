import StarlingBlocks
import StarlingKeyValue
import StarlingPrimitives
import StarlingStorage

/// The state changes of a stored block that isn't the head yet.
///
/// A consensus client sends a block and makes it the head in two calls. With the diff, the second call only writes it. Without
/// it, the call scans the state history of up to 64 blocks for the changes, and updates the tries again.
struct PendingDiff: Sendable {
    let block: BlockID
    /// Saves decoding the stored body, whose transactions are indexed when the block becomes the head.
    let body: BlockBody?
    private(set) var diff: StateDiff
    /// Set if `diff` omits its node history.
    private(set) var nodeHistory: NodeHistoryWrite?

    /// Fewer changes aren't worth a thread and a second write.
    private static let minChangesForEarlyWrite: Int = 512

    init(block: BlockID, body: BlockBody?, diff: StateDiff) { (self.block, self.body, self.diff) = (block, body, diff) }

    /// Starts writing the node history of a large diff, which shortens the write that makes the block the head.
    mutating func writeNodeHistory(to store: any KeyValueStore) {
        guard diff.count >= Self.minChangesForEarlyWrite else { return }
        nodeHistory = NodeHistoryWrite(diff, after: block, to: store)
        diff.omitsNodeHistory = true
    }
}

/// Writes the trie nodes that a block replaces to the state history, on another thread.
///
/// These records needn't be atomic with the head change, as long as they precede it: readers ignore them until the tables
/// reach the block, and they are pruned with their window if that never happens.
struct NodeHistoryWrite: Sendable {
    /// The records if their write has failed, otherwise an empty batch.
    private let unwritten: BackgroundMap<WriteBatch>

    init(_ diff: StateDiff, after block: BlockID, to store: any KeyValueStore) {
        unwritten = BackgroundMap(count: 1, chunkSize: 1, isLarge: true) { _ in
            var batch: WriteBatch = WriteBatch()
            batch.put(nodeHistoryOf: diff, after: block)
            return (try? store.write(batch, durable: false)) == nil ? batch : WriteBatch()
        }
    }

    /// Waits for the write. If it has failed, adds the records to the batch of the head change.
    func complete(_ batch: inout WriteBatch) { batch.append(unwritten[0]) }
}
