package import StarlingConsensusAPI
import StarlingQBFT

/// A setting, load or fault that a `Combination` can have. The raw values are the names that users write.
package enum ChaosFeature: String, CaseIterable, Sendable {
    case clique, qbft
    case sentries, star
    case allowlist, invitations
    case validatorKeys = "validator-keys"
    case snapSync = "snap-sync"
    case pruning, newcomers
    case uploadLimit = "upload-limit"
    case slowLinks = "slow-links"
    case quic
    case largeBlocks = "large-blocks"
    case slowExecution = "slow-execution"
    case emptyBlockPeriod = "empty-block-period"
    case freeGas = "free-gas"
    case votes
    case crashes, partitions
    case peerReset = "peer-reset"
    case endlessTransaction = "endless-transaction"
    case restores
    case faultyValidator = "faulty-validator"
    case keylessRelay = "keyless-relay"

    private static let exclusiveGroups: [[ChaosFeature]] = [
        [.clique, .qbft], [.sentries, .star], [.allowlist, .invitations],
    ]

    /// The features that a driver supports. The simulator has no QUIC and can't interrupt a job, and a real process can't
    /// be made to misbehave.
    package static func available(on driver: Driver) -> [ChaosFeature] {
        let missing: [ChaosFeature] =
            driver == .processes ? [.faultyValidator, .keylessRelay] : [.quic, .endlessTransaction]
        return allCases.filter { !missing.contains($0) }
    }

    /// Why the feature doesn't apply to a consensus; nil if it does.
    package func obstacle(with consensus: any ConsensusPlugin.Type) -> String? {
        let isBuiltIn = Step.Ballot.method(of: consensus.title) != nil
        return switch self {
        case .clique where consensus.title != rawValue, .qbft where consensus.title != rawValue: "another consensus"
        case .emptyBlockPeriod where consensus.title != QBFT.title: "a setting of QBFT"
        case .votes where !isBuiltIn: "it calls the voting methods of Clique and QBFT"
        case .faultyValidator where !isBuiltIn, .keylessRelay where !isBuiltIn: "it forges messages of Clique and QBFT"
        case .validatorKeys where !isBuiltIn && consensus.usesNodeKey: "the consensus signs with the node key"
        default: nil
        }
    }

    /// Returns why these features can't be combined; nil if they can. It doesn't check that a consensus is included.
    static func conflict(in features: Set<ChaosFeature>) -> String? {
        if let group = exclusiveGroups.first(where: features.isSuperset) {
            return group.map(\.rawValue).joined(separator: " and ") + " are mutually exclusive"
        }
        for feature in allCases where features.contains(feature) {
            if let needed = feature.prerequisite, !features.contains(needed) {
                return "\(feature.rawValue) needs \(needed.rawValue)"
            }
        }
        return nil
    }

    var prerequisite: ChaosFeature? {
        switch self {
        case .pruning: .snapSync
        case .emptyBlockPeriod: .qbft
        case .endlessTransaction: .freeGas
        default: nil
        }
    }

    static let faults: Set<ChaosFeature> = [
        .crashes, .partitions, .peerReset, .endlessTransaction, .restores, .faultyValidator, .keylessRelay,
    ]

    /// The chance that a seed draws it. The expensive features are rarer.
    var probability: Double {
        self == .pruning ? 0.12 : self == .largeBlocks || Self.faults.contains(self) ? 0.25 : 0.35
    }
}

extension Set<ChaosFeature> {
    /// Returns the set with further features and their prerequisites; nil if they conflict.
    func adding(_ features: [ChaosFeature]) -> Set<ChaosFeature>? {
        let all = union(features).union(features.compactMap(\.prerequisite))
        return ChaosFeature.conflict(in: all) == nil ? all : nil
    }
}
