import Chain
import Primitives
import Storage

/// The state changes of a stored block that isn't the head yet.
///
/// A consensus client sends a block and makes it the head in two calls. With the diff, the second call only writes it. Without
/// it, the call scans the state history of up to 64 blocks for the changes, and updates the tries again.
struct PendingDiff: Sendable {
    let block: Hash32
    /// Saves decoding the stored body, whose transactions are indexed when the block becomes the head.
    let body: BlockBody?
    let diff: StateDiff
}
