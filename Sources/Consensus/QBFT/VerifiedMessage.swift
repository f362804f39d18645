public import StarlingPrimitives

/// The decoded content of a message that has passed `MessageCheck`.
enum VerifiedMessage: Hashable, Sendable {
    case proposal(JustifiedProposal, digest: Hash32)
    case prepare(Signed<Prepare>)
    case commit(Commit)
    case roundChange(JustifiedRoundChange)

    /// The message with only the parts that were checked; nil for a vote, which is signed as a whole.
    var reencoded: QBFTMessage? {
        switch self {
        case .proposal(let proposal, _): proposal.message
        case .roundChange(let change): change.message
        case .prepare, .commit: nil
        }
    }

    var round: UInt64 {
        switch self {
        case .proposal(let proposal, _): proposal.signed.content.round
        case .prepare(let prepare): prepare.content.round
        case .commit(let commit): commit.round
        case .roundChange(let change): change.signed.content.round
        }
    }
}

/// A protocol violation by a validator, proven by its signature.
public struct ValidatorOffence: Hashable, Sendable, CustomStringConvertible {
    /// The kinds of violation.
    public enum Kind: String, Hashable, Sendable, CaseIterable {
        /// Equivocation: two proposals in one round. A validator that has lost its data may do this by accident.
        case twoProposals = "has proposed two blocks"
        /// Votes for two blocks in one round. See `twoProposals`.
        case twoVotes = "has voted for two blocks"
        /// A block that breaks a rule.
        case invalidBlock = "has proposed an invalid block"
        /// A commit seal that isn't the validator's signature of the block.
        case invalidSeal = "has sealed a block wrongly"
        /// A proposal or round change without its justification. Any relay can strip that, so this is reported only if
        /// the validator sent the message itself.
        case noProof = "has sent a message without its proof"
    }

    /// The validator.
    public let validator: Address
    /// The kind of violation.
    public let kind: Kind
    /// The number of the block that was being decided.
    public let height: UInt64
    /// The round.
    public let round: UInt64

    public var description: String {
        "\(validator) \(kind.rawValue), round \(round) of block \(height)"
    }
}
