public import Primitives

/// What a validator has said, in a message that was checked.
enum Statement: Hashable, Sendable {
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

/// A breach of the protocol by a validator, with its signature as the proof.
public struct ValidatorOffence: Hashable, Sendable, CustomStringConvertible {
    /// The kinds of breaches.
    public enum Kind: String, Hashable, Sendable, CaseIterable {
        /// Two blocks in one round. A validator that has lost its data may do so by mistake.
        case twoProposals = "has proposed two blocks"
        /// Votes for two blocks in one round. See `twoProposals`.
        case twoVotes = "has voted for two blocks"
        /// A block that breaks a rule.
        case invalidBlock = "has proposed an invalid block"
        /// A seal that isn't its signature of the block.
        case invalidSeal = "has sealed a block wrongly"
        /// A proposal or a round change without its proof. Anybody can remove the proof from a message, so this is only
        /// charged to a validator that has sent the message itself.
        case noProof = "has sent a message without its proof"
    }

    /// The validator.
    public let validator: Address
    /// What it has done.
    public let kind: Kind
    /// The number of the block that was being decided.
    public let height: UInt64
    /// The round.
    public let round: UInt64

    public var description: String {
        "\(validator) \(kind.rawValue), round \(round) of block \(height)"
    }
}
