public import StarlingBlocks
public import StarlingConsensusAPI
public import StarlingEthCrypto
public import StarlingPrimitives

extension Clique: ConsensusPlugin {
    public init?(genesis: Genesis, key: PrivateKey?) { self.init(genesis.config, key: key) }

    public static func configure(_ genesis: inout Genesis, producers: [Address], period: UInt64) {
        genesis.config.clique = CliqueConfig(period: period)
        genesis.extraData = CliqueHeader.extraData(vanity: Array("starling".utf8), signers: producers)
    }
}
