public import Primitives
public import Storage

/// The block whose state is being fetched. Peers keep the states of some 128 blocks, so from time to time a newer block takes its
/// place.
public struct StatePivot: Hashable, Sendable {
    /// The block, which is in the chain that this node follows.
    public let block: BlockID
    /// The root of the state after it, from its header.
    public let root: Hash32

    public init(block: BlockID, root: Hash32) { (self.block, self.root) = (block, root) }
}
