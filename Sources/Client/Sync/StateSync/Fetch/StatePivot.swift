public import Chain
public import Primitives
import Storage

/// The block whose state is being downloaded. Peers keep only about the last 128 states, so the pivot moves forward
/// periodically.
public struct StatePivot: Hashable, Sendable {
    /// The block, which is in the chain that this node follows.
    public let block: BlockID
    /// The root of the state after it, from its header.
    public let root: Hash32

    public init(block: BlockID, root: Hash32) { (self.block, self.root) = (block, root) }
}
