package import Chain
package import DevP2P
package import Primitives
package import Topics

// Blocks that travel over `st.piece/1`. Such a block changes no state here until its header and body are validated.
extension BlockGossip {
    /// Calls the mesh, to make it wait for a block's pieces or to end that wait.
    package mutating func updateMesh(_ node: inout CapabilityContext<Self>, _ change: (inout TopicMesh) -> Void) {
        change(&mesh)
        carryOut(&node)
    }

    /// Relays a reconstructed block whose header and body are valid, like `verified`.
    package mutating func relay(
        _ block: Block, totalDifficulty: UInt256, lack: RepairSize?, _ node: inout CapabilityContext<Self>
    ) {
        guard held[block.hash]?.isPushed != true else { return }
        if let lack { demand.note(lack) }
        hold(GossipBlock(block: block, totalDifficulty: totalDifficulty), &node)
        verified(block.hash, &node)
    }
}
