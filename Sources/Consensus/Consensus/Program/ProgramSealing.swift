/// What a block of a `ProgramConsensus` needs. A genesis chooses it by the name of the consensus.
package protocol ProgramSealing: Sendable {
    static var title: String { get }
    static var needsQuorum: Bool { get }
    /// Whether validators can vote on the validator set.
    static var hasEpochs: Bool { get }
}

extension ProgramSealing {
    package static var hasEpochs: Bool { false }
}

/// The seals of a quorum (`Validators.quorumWeight`).
package enum QuorumSealing: ProgramSealing {
    package static let title = "program"
    package static let needsQuorum = true
}

/// The seal of its author.
package enum AuthorSealing: ProgramSealing {
    package static let title = "program-solo"
    package static let needsQuorum = false
}

/// The seals of a quorum of validators that change by their votes.
package enum DynamicSealing: ProgramSealing {
    package static let title: String = "program-dynamic"
    package static let needsQuorum: Bool = true
    package static let hasEpochs: Bool = true
}
