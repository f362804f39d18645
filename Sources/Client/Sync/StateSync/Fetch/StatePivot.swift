package import StarlingBlocks
package import StarlingPrimitives

/// The block whose state is being downloaded. Peers keep only about the last 128 states, so the pivot moves forward
/// periodically.
package struct StatePivot: Hashable, Sendable {
    /// The block, which is in the chain that this node follows.
    package let block: BlockID
    /// The root of the state after it, from its header.
    package let root: Hash32

    package init(block: BlockID, root: Hash32) { (self.block, self.root) = (block, root) }
}
