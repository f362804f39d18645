import StarlingBlocks
import StarlingConsensusAPI

/// The seals that a `ProgramConsensus` requires in a block. A genesis selects them by the name of the consensus.
package protocol ProgramSealing: Sendable {
    /// The name of the consensus, which is also the key of its section in the genesis config.
    static var title: String { get }
    /// Whether a block needs the seals of a quorum, rather than only its proposer's.
    static var needsQuorum: Bool { get }
    /// Whether the validator set can change by vote. Changes take effect at epoch boundaries (`ValidatorEpochs`).
    static var hasEpochs: Bool { get }
}

extension ProgramSealing {
    package static var hasEpochs: Bool { false }

    /// The number of blocks of an epoch; nil if the validators never change.
    static func epochLength(in genesis: Genesis, validators: Int) -> UInt64? {
        hasEpochs ? genesis.config.sections[title]?["epoch"] ?? max(16, 4 * UInt64(validators)) : nil
    }

    static func validate(genesis: Genesis) -> String? {
        if hasEpochs, let section = genesis.config.sections[title],
            section["epoch"] == 0 || section.others["epoch"] != nil
        {
            return "its epoch must be a positive number of blocks"
        }
        return GenesisValidators(genesis, title: title)?.totalWeight ?? 0 > ProgramJSON.maxInteger
            ? "the sum of its weights must be below 2^53, the largest integer that JSON represents portably" : nil
    }
}

/// Requires the seals of a quorum (`Validators.quorumWeight`).
package enum QuorumSealing: ProgramSealing {
    package static let title = "program"
    package static let needsQuorum = true
}

/// Requires only the proposer's seal.
package enum AuthorSealing: ProgramSealing {
    package static let title = "program-solo"
    package static let needsQuorum = false
}

/// Requires the seals of a quorum, and lets validators vote on the validator set.
package enum DynamicSealing: ProgramSealing {
    package static let title: String = "program-dynamic"
    package static let needsQuorum: Bool = true
    package static let hasEpochs: Bool = true
}
