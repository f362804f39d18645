package import Chain
package import Consensus
package import EthCrypto
package import Primitives
import SansIO

/// The consensus that is tried: its genesis, and a way to make its drivers.
package struct Contender: Sendable {
    package let plugin: any ConsensusPlugin.Type
    /// Called for each life of a node. Without a key it is for a node that only follows.
    package var driver: @Sendable (Genesis, PrivateKey?) -> (any ConsensusDriver)?
    /// Whether the program behind the drivers has ended or hangs, so that no further trial means anything.
    package var isLost: @Sendable () -> Bool = { false }

    package init(_ plugin: any ConsensusPlugin.Type) {
        self.plugin = plugin
        driver = { plugin.init(genesis: $0, key: $1) }
    }
}

/// The validators of a trial, and their chain, which has a block period of a second and no accounts.
package struct Committee: Sendable {
    package let contender: Contender
    /// In the order of their addresses.
    package let keys: [PrivateKey]
    package let addresses: [Address]
    package private(set) var genesis: Genesis

    /// Keys that aren't in the genesis.
    static let strangers = keys(Instances.maxValidators, stream: 1).map(\.publicKey)

    package init(_ contender: Contender, validators: Int, isWeighted: Bool = false) {
        self.contender = contender
        keys = Self.keys(validators, stream: 0x7477_696e)
        addresses = keys.map(\.publicKey.address)
        var genesis = Genesis.devnet(signers: addresses, period: 1, timestamp: 1_760_000_000)
        contender.plugin.configure(&genesis, producers: addresses, period: 1)
        genesis.setAlloc([])
        if isWeighted {
            let weights = zip(addresses, Self.weights(of: validators, isWeighted: true))
            GenesisValidators.setWeights(
                Dictionary(uniqueKeysWithValues: weights), in: &genesis, title: contender.plugin.title)
        }
        self.genesis = genesis
    }

    /// The same with a genesis that is some seconds later.
    func later(by seconds: UInt64) -> Committee {
        var committee = self
        committee.genesis.timestamp += seconds
        return committee
    }

    /// With weights, half of the validators are light: together they are faulty ones enough to mislead a count of heads.
    static func weights(of validators: Int, isWeighted: Bool) -> [UInt64] {
        (0..<validators).map { isWeighted && $0 >= validators / 2 ? 4 : 1 }
    }

    private static func keys(_ count: Int, stream: UInt64) -> [PrivateKey] {
        var random = NodeRandom(seed: 1, stream: stream)
        return (0..<count).map { _ in PrivateKey.generate(using: &random) }
            .map { ($0.publicKey.address, $0) }.sorted { $0.0 < $1.0 }.map(\.1)
    }
}
