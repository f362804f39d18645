package import StarlingBlocks
package import StarlingConsensusAPI
package import StarlingExecution

/// How far a call of `ChainImporter.advanceState` has moved the state.
package struct StateAdvance: Sendable {
    /// Why the call has ended.
    package enum End: Error, Hashable, Sendable {
        /// The state is that of the chain's head.
        case atHead
        /// The call has reached its work limit: call again.
        case limit
        /// The next block's body or access list isn't stored yet, or the chain hasn't reached the state's block. Call
        /// again when more data has arrived.
        case waiting
        /// The state can't be advanced to the head with the stored blocks. A new state must be downloaded.
        case lost(StateLoss)
        /// This node has failed to read, write or execute a block. Another attempt may help.
        case failed(ImportError)
    }

    /// Why the call has ended.
    package internal(set) var end = End.limit
    /// The block that the state has reached; nil if there is no state.
    package internal(set) var block: BlockID?
    /// The changes to the chain. There are none unless a block has proved invalid: it is then the `failure`, and its
    /// parent is the new head.
    package internal(set) var outcome = ImportOutcome()
    /// Whether the state was lost in a reorg, and execution has restarted at genesis.
    package internal(set) var hasRestarted: Bool = false
}

/// Why a state can't be advanced.
package enum StateLoss: Hashable, Sendable {
    /// There is no state.
    case absent
    /// The node doesn't execute blocks, and the next block predates access lists (EIP-7928).
    case beforeAccessLists
    /// A reorganization has removed the state's block, and the state of the common ancestor is pruned.
    case otherBranch
    /// The next block's body or access list was pruned.
    case dropped
    /// The access list of the next block is invalid.
    case invalidList(AccessListError)
    /// Applying the next block's access list doesn't produce the state root in its header.
    case otherRoot
}

extension StateLoss: CustomStringConvertible {
    /// A clause for the user.
    package var description: String {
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
