import StarlingPrimitives

/// The reason why the current round is unlikely to decide a block, judging by the rounds that the validators have reached.
enum RoundObstacle: Hashable, Sendable {
    /// A quorum needs validators that are in later rounds, and those can't go back. `target` is the round to change to.
    case quorumAhead(target: UInt64)
    /// The proposer hasn't entered the round.
    case absentProposer

    /// The most rounds that one catch-up step advances. The validators ahead may all be faulty, and one that follows them alone must
    /// remain within reach of the others. The next step needs a quorum that has reached the new round.
    static let maxStep: UInt64 = 8

    /// Returns nil if there is no obstacle, and in round 0, which validators enter without a message.
    init?(_ agreement: HeightAgreement) {
        let (round, quorum): (UInt64, Int) = (agreement.round, agreement.validators.quorum)
        guard round > 0 else { return nil }
        let positions: [(validator: Address, round: UInt64?)] = agreement.rounds
        let reached: [UInt64] = positions.compactMap(\.round).filter { $0 >= round }.sorted()
        guard reached.count >= quorum else { return nil }
        // The earliest round in which a quorum can still meet.
        let meeting: UInt64 = reached[quorum - 1]
        let proposer: Address? = agreement.proposer
        if meeting > round {
            self = .quorumAhead(target: min(meeting, round + Self.maxStep))
        } else if !agreement.hasProposal, positions.contains(where: { $0.validator == proposer && $0.round != round }) {
            self = .absentProposer
        } else {
            return nil
        }
    }
}
