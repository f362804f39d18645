public import StarlingBlocks
import StarlingDevP2P
public import StarlingEthCrypto
public import StarlingPrimitives
import StarlingRLP

/// A consensus engine that a genesis file can select by name, so that the CLI can run nodes and clusters with it.
///
/// By default, a section of the file's `config` names the consensus, such as `"rotation": {"period": 1}`, and the
/// extra data lists the validators (`BFTExtraData`).
public protocol ConsensusPlugin: ConsensusDriver {
    /// The name in genesis files and on command lines. The default is the name of the capability without its version.
    static var title: String { get }

    /// Creates the engine for a chain.
    ///
    /// - Parameter key: the key with which this node produces blocks; nil for a node that only follows the chain.
    /// - Returns: nil if the genesis selects another consensus, or lacks a value that this one needs.
    init?(genesis: Genesis, key: PrivateKey?)

    /// Configures a genesis to select this consensus.
    ///
    /// - Parameters:
    ///   - producers: the validators, in ascending order.
    ///   - period: the time between blocks in seconds.
    static func configure(_ genesis: inout Genesis, producers: [Address], period: UInt64)

    /// Returns why this consensus can't run a genesis that names it, as a clause about the chain. Returns nil, the
    /// default, if the genesis is valid or names another consensus.
    static func validate(genesis: Genesis) -> String?

    /// Whether a node signs blocks with its node key, which identifies it to peers. False by default, which allows a
    /// separate validator key.
    static var usesNodeKey: Bool { get }

    /// Whether validators are weighted (`GenesisValidators.weight(of:)`). False by default, which rejects a genesis
    /// with weights.
    static var usesWeights: Bool { get }

    /// The share of faulty validators that the protocol tolerates; less than a third by default. It sets the quorum of
    /// `GenesisValidators`, and the faults of the fuzzer and of `chaos`.
    static var faultBound: FaultBound { get }
}

extension ConsensusPlugin {
    public static var title: String { name.name }
    public static var usesNodeKey: Bool { false }
    public static var usesWeights: Bool { false }
    public static var faultBound: FaultBound { .third }
    public static func validate(genesis: Genesis) -> String? { nil }

    /// Returns why the genesis weights are invalid for this consensus, as a clause about the chain; nil if they are
    /// valid or absent.
    package static func obstacleOfWeights(in genesis: Genesis) -> String? {
        guard GenesisValidators.hasWeights(genesis, title: title) else { return nil }
        guard usesWeights else { return "its validators have weights, which the \(title) consensus doesn't support" }
        return GenesisValidators(genesis, title: title) != nil
            ? nil
            : "it needs a block period, and each weight must belong to a validator and be at least 1, with a sum below 2^64"
    }

    /// Assigns each producer the weight at the same index. Call it after `configure`.
    ///
    /// - Returns: an error message; nil on success.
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
        faultBound.write(to: &genesis, title: title)
        genesis.mixHash = .bftMixHash
        genesis.extraData = BFTExtraData(validators: producers).rlp
    }
}
