import StarlingBlocks
import StarlingConsensusAPI
import StarlingPrimitives

// A block carries one vote, so a proposer has to choose among its operator's proposals.
extension QBFT {
    func vote(at height: UInt64) -> BFTExtraData.Vote? {
        producer.flatMap { tally.nextVote(of: $0, among: proposals, number: height, epoch: rules.config.epoch) }
    }
}

extension ValidatorTally {
    /// Returns the vote for a block: one of the proposals that have an effect and wouldn't halt the chain.
    ///
    /// Votes that aren't counted yet come first, so each is cast within as many turns as there are proposals. Then the oldest is
    /// repeated, because a majority that results from the removal of a validator takes effect only with another vote.
    func nextVote(
        of voter: Address, among proposals: [BFTExtraData.Vote], number: UInt64, epoch: UInt64
    ) -> BFTExtraData.Vote? {
        guard epoch == 0 || !number.isMultiple(of: epoch) else { return nil }
        let useful = proposals.filter {
            isUseful($0) && FatalVote.reason(against: $0.recipient, adds: $0.adds, producers: validators) == nil
        }
        let cast = votes.filter { $0.voter == voter }.map { BFTExtraData.Vote(recipient: $0.subject, adds: $0.adds) }
        let new = useful.filter { !cast.contains($0) }.sorted { $0.recipient < $1.recipient }
        guard !new.isEmpty else { return cast.first(where: useful.contains) }
        // An epoch may be too short for all of them. Validators then begin with the same one, and another in each epoch.
        return new[Int((epoch == 0 ? 0 : number / epoch) % UInt64(new.count))]
    }
}
