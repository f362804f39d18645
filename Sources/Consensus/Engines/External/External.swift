public import StarlingBlocks
public import StarlingConsensusAPI
public import StarlingDevP2P
public import StarlingEthCrypto
public import StarlingPrimitives

/// The consensus of a chain whose blocks are decided by programs outside the nodes.
///
/// The genesis lists the validators, and this engine checks only that one of them has sealed each block. Proposer
/// selection and fork choice are left to the programs. They send `ChainPort` requests to their nodes, through
/// `NodeService.request` in the same process or `ConsensusProgram` from another.
public struct External: ConsensusPlugin {
    public typealias Message = NoMessages

    public static let name = CapabilityName("external", version: 1)
    public static let versions: [UInt64] = []

    public let rules: ExternalRules
    public var chain = ChainPort()
    /// Seals blocks; nil for a node that only follows the chain.
    private let key: PrivateKey?

    public init?(genesis: Genesis, key: PrivateKey?) {
        guard let rules = ExternalRules(genesis) else { return nil }
        self.rules = rules
        self.key = key.flatMap { rules.producers.accounts.contains($0.publicKey.address) ? $0 : nil }
    }

    public var producer: Address? { key?.publicKey.address }

    /// It makes no requests.
    public mutating func chainResponded(_ response: ChainResponse, _ node: inout CapabilityContext<Self>) {}

    /// Returns the draft of a new block; nil if this node has no validator key.
    public func draft(on parent: Hash32, timestamp: UInt64) -> BlockDraft? {
        producer.map {
            BlockDraft(parent: parent, timestamp: timestamp, author: $0, validators: rules.producers.accounts)
        }
    }

    /// Adds this node's seal to a block. The block is returned unchanged if it has a seal, or if the node has no key.
    public func sealed(_ block: Block) -> Block {
        guard let key, block.header.bft?.seals.isEmpty ?? false, let digest = block.header.bftDigest(round: 0) else {
            return block
        }
        return block.sealed([key.sign(digest)])
    }
}
