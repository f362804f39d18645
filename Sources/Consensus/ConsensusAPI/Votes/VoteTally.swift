public import StarlingDevP2P
public import StarlingPrimitives

/// Counts votes of one kind by their weights.
///
/// It keeps one vote per validator: the first one in its highest round. So memory is O(validators) whatever peers send,
/// and a faulty validator can displace only its own votes. To count several rounds at once, keep a tally for each
/// round.
public struct VoteTally<Content: VoteContent>: Sendable {
    /// The result of adding a vote.
    public enum Outcome: Hashable, Sendable {
        /// It is the validator's newest vote.
        case counted(Address)
        /// The tally has this vote, or one of a higher round by the same validator.
        case known
        /// The validator already signed a different vote in this round, which stays counted. The two votes together
        /// prove the equivocation.
        case equivocation(Address, first: SignedVote<Content>)
        /// The signer isn't a validator.
        case stranger

        /// The validation result for a vote from a topic. The forwarding peer is at fault only for a non-validator's
        /// vote. If the validator set changes, that peer may be in another epoch, so ignore such a vote instead.
        public var verdict: TopicVerdict {
            switch self {
            case .counted: .accept
            case .known, .equivocation: .ignore
            case .stranger: .reject
            }
        }
    }

    private let validators: any Validators
    private var votes: [Address: SignedVote<Content>] = [:]
    private var contentWeights: [Content: UInt64] = [:]
    private var roundWeights: [UInt64: UInt64] = [:]

    public init(_ validators: some Validators) { self.validators = validators }

    /// Checks the signature of a vote, and counts it.
    @discardableResult
    public mutating func add(_ vote: SignedVote<Content>) -> Outcome {
        guard let signer = validators.signer(of: vote) else { return .stranger }
        let (content, weight) = (vote.content, validators.weight(of: signer))
        if let last = votes[signer] {
            guard last.content != content, last.content.round <= content.round else { return .known }
            guard last.content.round < content.round else { return .equivocation(signer, first: last) }
            contentWeights.subtract(weight, from: last.content)
            roundWeights.subtract(weight, from: last.content.round)
        }
        votes[signer] = vote
        contentWeights[content, default: 0] += weight
        roundWeights[content.round, default: 0] += weight
        return .counted(signer)
    }

    /// The weight of the validators whose newest vote has this content.
    public func weight(of content: Content) -> UInt64 { contentWeights[content] ?? 0 }

    /// The weight of the validators whose newest vote is of this round.
    public func weight(inRound round: UInt64) -> UInt64 { roundWeights[round] ?? 0 }

    /// Returns a certificate for this content; nil if its votes aren't a quorum.
    public func certificate(for content: Content) -> Certificate<Content>? {
        guard weight(of: content) >= validators.quorumWeight else { return nil }
        return Certificate(content, signatures: sorted.filter { $0.content == content }.map(\.signature))
    }

    /// Returns a round's votes, regardless of content; nil if they aren't a quorum.
    public func quorum(inRound round: UInt64) -> [SignedVote<Content>]? {
        weight(inRound: round) >= validators.quorumWeight ? sorted.filter { $0.content.round == round } : nil
    }

    /// The weight for each block, for `ForkChoice.votes`.
    ///
    /// - Parameter round: older votes have expired. Otherwise the last votes of a silent validator, which nodes may have seen
    ///   differently, could keep them on different branches for ever.
    public func weights(since round: UInt64, for block: (Content) -> Hash32) -> [Hash32: UInt64] {
        Dictionary(
            contentWeights.filter { $0.key.round >= round }.map { (block($0.key), $0.value) }, uniquingKeysWith: +)
    }

    private var sorted: [SignedVote<Content>] { validators.accounts.compactMap { votes[$0] } }
}

extension Dictionary where Value == UInt64 {
    fileprivate mutating func subtract(_ weight: UInt64, from key: Key) {
        self[key] = self[key].flatMap { $0 > weight ? $0 - weight : nil }
    }
}
