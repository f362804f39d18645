public import Chain
import DevP2P
public import EthCrypto
public import Primitives
import RLP

/// A consensus that a genesis file can choose by name, so that programs can run nodes and clusters with it.
///
/// By default, a section of the file's `config` names the consensus, such as `"rotation": {"period": 1}`, and the
/// extra data lists the validators (`BFTExtraData`).
public protocol ConsensusPlugin: ConsensusDriver {
    /// The name in genesis files and on command lines. The default is the name of the capability without its version.
    static var title: String { get }

    /// Creates the driver for a chain.
    ///
    /// - Parameter key: the key by which this node makes blocks; nil for a node that only follows the chain.
    /// - Returns: nil if the genesis chooses another consensus, or lacks a value that this one needs.
    init?(genesis: Genesis, key: PrivateKey?)

    /// Changes a genesis so that it chooses this consensus.
    ///
    /// - Parameters:
    ///   - producers: the accounts that make the blocks, in ascending order.
    ///   - period: the time between blocks in seconds.
    static func configure(_ genesis: inout Genesis, producers: [Address], period: UInt64)

    /// Returns why this consensus can't run a genesis that names it, as a clause about the chain. Returns nil, the
    /// default, if the genesis is valid or names another consensus.
    static func validate(genesis: Genesis) -> String?

    /// The former name of `validate(genesis:)`, whose default implementation calls it. Deprecated.
    static func obstacle(in genesis: Genesis) -> String?

    /// Whether a node makes blocks with its own key, by which its peers know it. False by default; then it may have a key
    /// for blocks alone.
    static var usesNodeKey: Bool { get }

    /// Whether validators count by their weights (`GenesisValidators.weight(of:)`). False by default; then a genesis with weights is
    /// refused.
    static var usesWeights: Bool { get }
}

extension ConsensusPlugin {
    public static var title: String { name.name }
    public static var usesNodeKey: Bool { false }
    public static var usesWeights: Bool { false }
    public static func validate(genesis: Genesis) -> String? { obstacle(in: genesis) }
    public static func obstacle(in genesis: Genesis) -> String? { nil }

    /// Why the weights in a genesis don't fit this consensus, as a clause about the chain; nil if they do, or if there are none.
    package static func obstacleOfWeights(in genesis: Genesis) -> String? {
        guard GenesisValidators.hasWeights(genesis, title: title) else { return nil }
        guard usesWeights else { return "its validators have weights, which the \(title) consensus doesn't support" }
        return GenesisValidators(genesis, title: title) != nil
            ? nil
            : "it needs a block period, and each weight must belong to a validator and be at least 1, with a sum below 2^64"
    }

    /// Gives each producer the weight at its place, after `configure`.
    ///
    /// - Returns: why that is impossible; nil if it is done.
    package static func weigh(_ producers: [Address], by weights: [UInt64], in genesis: inout Genesis) -> String? {
        guard weights.count == producers.count else {
            return "give one weight for each of the \(producers.count) validators"
        }
        GenesisValidators.setWeights(Dictionary(zip(producers, weights)) { $1 }, in: &genesis, title: title)
        return obstacleOfWeights(in: genesis).map { "invalid chain configuration: \($0)" }
    }

    public static func configure(_ genesis: inout Genesis, producers: [Address], period: UInt64) {
        genesis.config.clique = nil
        genesis.config.sections[title] = ["period": period]
        genesis.mixHash = .bftMixHash
        genesis.extraData = BFTExtraData(validators: producers).rlp
    }
}
