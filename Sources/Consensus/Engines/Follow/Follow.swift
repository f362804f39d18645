public import StarlingBlocks
public import StarlingConsensusAPI
public import StarlingDevP2P
public import StarlingEthCrypto

/// The consensus engine of a chain whose blocks are decided elsewhere. It produces no blocks, and sends no messages.
public struct Follow: ConsensusPlugin {
    public typealias Message = NoMessages

    public static let name = CapabilityName("follow", version: 1)
    public static let versions: [UInt64] = []

    public let rules: FollowRules
    public var chain = ChainPort()
    public var needsSideBranches: Bool { false }

    /// Accepts the genesis of Ethereum's public networks and similar chains. Returns nil if the genesis names another
    /// consensus, or if a validator key is given.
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
