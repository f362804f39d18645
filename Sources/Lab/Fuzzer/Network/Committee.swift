package import StarlingBlocks
package import StarlingEngines
package import StarlingEthCrypto
package import StarlingPrimitives
import StarlingSansIO

/// The consensus under test: its plugin type, and a factory for its engines.
package struct EngineUnderTest: Sendable {
    package let plugin: any ConsensusPlugin.Type
    package var faultBound: FaultBound
    /// Called at each start of a node. The key is nil for a node that only follows the chain.
    package var driver: @Sendable (Genesis, PrivateKey?) -> (any ConsensusDriver)?
    /// Whether the external plugin behind the engines has exited or hung, so that further trials are meaningless.
    package var isLost: @Sendable () -> Bool = { false }

    package init(_ plugin: any ConsensusPlugin.Type) {
        self.plugin = plugin
        faultBound = plugin.faultBound
        driver = { plugin.init(genesis: $0, key: $1) }
    }

    var faultModel: FaultModel { FaultModel(bound: faultBound, usesWeights: plugin.usesWeights) }
}

/// The validators of a trial, and their chain, which has a block period of a second and no accounts.
package struct Committee: Sendable {
    package let engine: EngineUnderTest
    /// The validators' keys, ordered by address.
    package let keys: [PrivateKey]
    package let addresses: [Address]
    package private(set) var genesis: Genesis

    /// The keys of non-validators.
    static let nonValidators = keys(Instances.maxValidators, stream: 1).map(\.publicKey)

    package init(_ engine: EngineUnderTest, validators: Int, isWeighted: Bool = false) {
        self.engine = engine
        keys = Self.keys(validators, stream: 0x7477_696e)
        addresses = keys.map(\.publicKey.address)
        var genesis = Genesis.devnet(signers: addresses, period: 1, timestamp: 1_760_000_000)
        engine.plugin.configure(&genesis, producers: addresses, period: 1)
        engine.faultBound.write(to: &genesis, title: engine.plugin.title)
        genesis.setAlloc([])
        if isWeighted {
            let weights = zip(addresses, Self.weights(of: validators, isWeighted: true))
            GenesisValidators.setWeights(
                Dictionary(uniqueKeysWithValues: weights), in: &genesis, title: engine.plugin.title)
        }
        self.genesis = genesis
    }

    /// Returns a copy with a later genesis timestamp.
    func later(by seconds: UInt64) -> Committee {
        var committee = self
        committee.genesis.timestamp += seconds
        return committee
    }

    /// With weights, half of the validators are light enough to be faulty together, so a majority check that ignores
    /// weights fails.
    static func weights(of validators: Int, isWeighted: Bool) -> [UInt64] {
        (0..<validators).map { isWeighted && $0 >= validators / 2 ? 4 : 1 }
    }

    private static func keys(_ count: Int, stream: UInt64) -> [PrivateKey] {
        var random = NodeRandom(seed: 1, stream: stream)
        return (0..<count).map { _ in PrivateKey.generate(using: &random) }
            .map { ($0.publicKey.address, $0) }.sorted { $0.0 < $1.0 }.map(\.1)
    }
}
