public import ConsensusPort
public import Execution
public import Storage

/// How far a call of `ChainImporter.advanceState` has moved the state.
public struct StateAdvance: Sendable {
    /// Why the call has ended.
    public enum End: Error, Hashable, Sendable {
        /// The state is that of the chain's head.
        case atHead
        /// There is more to do: call again.
        case limit
        /// The body or the access list of the next block isn't stored yet, or the chain hasn't reached the block of the state. Call
        /// again when there is something new.
        case waiting
        /// The blocks of the chain don't lead from this state to that of the head. Only peers can send another one.
        case lost(StateLoss)
        /// This node has failed to read, write or execute a block. Another attempt may help.
        case failed(ImportError)
    }

    /// Why the call has ended.
    public internal(set) var end = End.limit
    /// The block after which the state is now; nil if there is none.
    public internal(set) var block: BlockID?
    /// What has changed in the chain: nothing, unless a block has turned out to be invalid, which is the failure then. The chain has
    /// left it, and ends with the block before.
    public internal(set) var outcome = ImportOutcome()
    /// Whether the state was lost in a reorg, and execution has restarted at genesis.
    package internal(set) var hasRestarted: Bool = false
}

/// Why no block leads on from a state.
public enum StateLoss: Hashable, Sendable {
    /// There is no state.
    case absent
    /// Blocks aren't executed here, and the next one is older than access lists (EIP-7928).
    case beforeAccessLists
    /// The chain has left the block of the state, and the state where the branches part isn't kept.
    case otherBranch
    /// The next block's body or access list was dropped.
    case dropped
    /// The access list of the next block is invalid.
    case invalidList(AccessListError)
    /// The access list of the next block leads to another state than its header says.
    case otherRoot
}

extension StateLoss: CustomStringConvertible {
    /// A clause for the user.
    public var description: String {
        switch self {
        case .absent: "no state is stored"
        case .beforeAccessLists: "the next block has no access list"
        case .otherBranch: "a reorg removed its block, and the state of the common ancestor has been pruned"
        case .dropped: "the next block's data has been pruned (--history)"
        case .invalidList(let error): "the access list of the next block is invalid: \(error)"
        case .otherRoot: "applying the next block's access list doesn't produce the state root in its header"
        }
    }
}
