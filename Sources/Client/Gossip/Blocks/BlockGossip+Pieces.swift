package import StarlingBlocks
package import StarlingDevP2P
package import StarlingPrimitives
package import StarlingTopics

// Blocks that travel over `st.piece/1`. Such a block changes no state here until its header and body are validated.
extension BlockGossip {
    /// Calls the mesh, to make it wait for a block's pieces or to end that wait.
    package mutating func updateMesh(_ node: inout CapabilityContext<Self>, _ change: (inout TopicMesh) -> Void) {
        change(&mesh)
        carryOut(&node)
    }

    /// Relays a block like `verified`, but uses the copy that the owner has checked. The held copy may have padding, or
    /// a forged total difficulty.
    package mutating func relay(
        _ block: Block, totalDifficulty: UInt256, lack: RepairSize?, _ node: inout CapabilityContext<Self>
    ) {
        guard held[block.hash]?.isPushed != true else { return }
        if let lack { demand.note(lack) }
        let checked = GossipBlock(block: block, totalDifficulty: totalDifficulty)
        if held[block.hash]?.block.block.body == block.body { held.replace(checked) } else { hold(checked, &node) }
        verified(block.hash, &node)
    }
}
