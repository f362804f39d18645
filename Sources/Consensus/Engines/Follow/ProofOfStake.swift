package import StarlingBlocks
package import StarlingDevP2P
package import StarlingEthCrypto
package import StarlingPrimitives

/// Selects proof of stake for a new chain. Its nodes run `Follow`, and a consensus client drives them.
package struct ProofOfStake: ConsensusPlugin {
    package typealias Message = NoMessages

    package static let name: CapabilityName = .init("pos", version: 1)
    package static let versions: [UInt64] = []

    package let rules: FollowRules
    package var chain: ChainPort = .init()

    /// Returns nil, because no part of this consensus runs inside a node.
    package init?(genesis: Genesis, key: PrivateKey?) { nil }

    package mutating func chainResponded(_ response: ChainResponse, _ node: inout CapabilityContext<Self>) {}

    /// Makes a genesis post-merge (EIP-3675). The validators and the slot time belong to the beacon chain.
    package static func configure(_ genesis: inout Genesis, producers: [Address], period: UInt64) {
        genesis.config.clique = nil
        genesis.config.sections = [:]
        genesis.config.terminalTotalDifficulty = .zero
        genesis.difficulty = .zero
        if genesis.extraData.count > 32 { genesis.extraData = [] }
        if genesis.mixHash == .bftMixHash { genesis.mixHash = .zero }
    }
}
