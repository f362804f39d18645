public import StarlingBlocks
public import StarlingPrimitives
public import StarlingStorage

/// A request from a consensus engine to the node's chain. A `ConsensusDriver` uses the methods of `ChainPort`; code
/// outside the node's home loop sends these values.
public indirect enum ChainRequest: Sendable {
    case build(BlockDraft)
    case judge(Block)
    case commit(Block)
    /// Stores a block from a trusted source, and executes it if the node can. The head doesn't change.
    case insert(HandedBlock)
    case setHead(Hash32)
    /// Lets the rules choose among the head and the stored blocks that have votes.
    case chooseHead
    case declare(Finality, Hash32)
    case reportFailure(String)
}

/// A block from an external consensus client, for example over the Engine API.
public struct HandedBlock: Sendable {
    /// The block.
    public var block: Block
    /// The block's access list (EIP-7928), whose hash is in the header; nil before Amsterdam.
    public var accessList: [UInt8]?

    public init(_ block: Block, accessList: [UInt8]? = nil) {
        self.block = block
        self.accessList = accessList
    }
}

/// The response to a `ChainRequest`.
public indirect enum ChainResponse: Sendable {
    /// A block without its seal.
    case built(BuiltBlock, BlockDraft)
    case notBuilt(BuildError, BlockDraft)
    /// The error is nil if the block is valid.
    case judged(Block, ImportError?)
    /// The error is nil if the block is in the store now.
    case committed(Block, ImportError?)
    /// The error is nil if the block is in the store now. `isVerified` says whether its state and receipts were checked.
    case inserted(Block, isVerified: Bool, ImportError?)
    /// The error is nil if the block is the head now.
    case headSet(Hash32, ImportError?)
    /// The error is nil if fork choice has run, whether or not the head has changed.
    case headChosen(ImportError?)
    /// The error is nil if the block is safe or finalized now.
    case declared(Finality, Hash32, ImportError?)
}

/// A request that has its own callback instead of a `ChainResponse`.
package enum ChainQuery: Sendable {
    case fetch(Hash32, from: NodeID? = nil, namedBy: Address? = nil, replies: Bool)
    case cancelFetch(Hash32)
    case transactions
    /// A peer has sent a proposal or a vote for this block, signed with this validator's key. There is no callback.
    case ownSignature(Header)
}

extension ChainResponse {
    /// The unknown block that caused the request to fail.
    package var missingBlock: Hash32? {
        switch self {
        case .notBuilt(.unknownParent, let draft): draft.parent
        case .judged(_, let error), .committed(_, let error), .headSet(_, let error), .headChosen(let error):
            if case .unknownParent(let hash) = error?.reason { hash } else { nil }
        case .built, .notBuilt, .inserted, .declared: nil
        }
    }
}
