public import Chain
public import ConsensusPort
public import DevP2P
public import EthCrypto
public import Primitives

/// The consensus of a chain whose blocks programs outside the nodes decide on.
///
/// The genesis lists the accounts that make blocks, and one of them seals each block: only that is checked here. Whose turn it is,
/// and which branch counts, is for the programs to say. They send the requests of a `ChainPort` to their nodes, in this process by
/// `NodeService.request`, from another one by `ConsensusProgram`.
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

    /// What a new block needs beside its transactions; nil if this node has no key to seal it with.
    public func draft(on parent: Hash32, timestamp: UInt64) -> BlockDraft? {
        producer.map {
            BlockDraft(parent: parent, timestamp: timestamp, author: $0, validators: rules.producers.accounts)
        }
    }

    /// The block with this node's seal. One that has a seal, and any block if the node has no key, is returned unchanged.
    public func sealed(_ block: Block) -> Block {
        guard let key, block.header.bft?.seals.isEmpty ?? false, let digest = block.header.bftDigest(round: 0) else {
            return block
        }
        return block.sealed([key.sign(digest)])
    }
}
