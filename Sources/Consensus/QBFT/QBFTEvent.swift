public import StarlingConsensusAPI
public import StarlingPrimitives

/// An event that the QBFT engine reports to the application.
public enum QBFTEvent: Hashable, Accusation, CustomStringConvertible {
    /// A round change: no block was committed in time.
    case round(QBFTRound)
    /// A validator has violated the protocol.
    case offence(ValidatorOffence)

    public var accused: Address? { if case .offence(let offence) = self { offence.validator } else { nil } }

    /// One line for the log.
    public var description: String {
        switch self {
        case .round(let round): "\(round)"
        case .offence(let offence): "\(offence)"
        }
    }
}

/// This node's round, and the highest known round of each validator.
public struct QBFTRound: Hashable, Sendable, CustomStringConvertible {
    /// A validator and its round.
    public struct Position: Hashable, Sendable {
        /// The validator.
        public let validator: Address
        /// Nil if no message from it has arrived since the last block.
        public let round: UInt64?
    }

    /// The number of the block that is being decided.
    public let height: UInt64
    /// The round of this node.
    public let round: UInt64
    /// The proposer of this round.
    public let proposer: Address?
    /// The number of validators that must agree.
    public let quorum: Int
    /// All validators, ordered by address.
    public let validators: [Position]

    init(_ agreement: HeightAgreement) {
        height = agreement.height
        round = agreement.round
        proposer = agreement.proposer
        quorum = agreement.validators.quorum
        validators = agreement.rounds.map { Position(validator: $0.validator, round: $0.round) }
    }

    /// One line for the log.
    public var description: String {
        let positions = validators.map { "\($0.validator) " + ($0.round.map { "\($0)" } ?? "silent") }
        return
            "round \(round) of block \(height), proposer \(proposer ?? Address()); \(quorum) of "
            + "\(validators.count) validators are needed; rounds by validator: \(positions.joined(separator: ", "))"
    }
}
