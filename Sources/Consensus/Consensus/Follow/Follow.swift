public import Chain
public import ConsensusPort
public import DevP2P
public import EthCrypto

/// The driver of a chain whose blocks are decided elsewhere: it makes no blocks, and doesn't talk to peers.
public struct Follow: ConsensusPlugin {
    public typealias Message = NoMessages

    public static let name = CapabilityName("follow", version: 1)
    public static let versions: [UInt64] = []

    public let rules: FollowRules
    public var chain = ChainPort()
    public var needsSideBranches: Bool { false }

    /// Takes the chains of Ethereum's public networks and others like them; nil if the genesis names another consensus, or
    /// if there is a key to make blocks with.
    public init?(genesis: Genesis, key: PrivateKey?) {
        let config = genesis.config
        guard key == nil, config.initialSections.isEmpty, config.clique == nil || config.terminalTotalDifficulty != nil
        else {
            return nil
        }
        rules = FollowRules(genesis.config)
    }

    /// It makes no requests.
    public mutating func chainResponded(_ response: ChainResponse, _ node: inout CapabilityContext<Self>) {}
}
