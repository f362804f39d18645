package import StarlingBlocks
package import StarlingPrimitives

/// Something that a step asks a driver to do to one node. The driver reports the result with `RunMachine.complete`.
package struct NodeAction: Sendable {
    package enum Operation: Sendable {
        /// Replaces the options of a stopped node.
        case configure(MemberOptions)
        case backUp
        /// Replaces the database of a stopped node.
        case restore(Step.Restoration)
        /// `admin_resumeSigning`. It isn't a refusal if the node keeps waiting.
        case resumeSigning
        case vote(method: String, subject: Address, adds: Bool)
        /// `admin_addPeer` or `admin_removePeer`.
        case setPeer(Int, adds: Bool)
        /// `admin_banPeer` or `admin_unbanPeer`.
        case setBan(Int, bans: Bool)
        case submit(Transaction)
        /// Turns the node into a faulty validator, or into a malicious relay if it has no validator key.
        case misbehave
        /// `admin_dropOnReorg`.
        case dropOnReorganization([Hash32])
        /// `clique_reorganize`, with the keys of all signers.
        case signTwins(of: BlockID)
        /// Makes the beacon chain abandon a block and its descendants. It concerns all nodes.
        case orphan(BlockID)
        /// Sets the clocks of all nodes and of the beacon chain forward.
        case advanceClocks(seconds: UInt64)
    }

    /// The result of an action on a node that is stopped or silent.
    package static let unanswered: String = "it doesn't respond"

    package let id: Int
    package let node: Int
    package let operation: Operation
}
