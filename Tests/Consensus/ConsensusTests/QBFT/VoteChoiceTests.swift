import StarlingBlocks
import StarlingPrimitives
import Testing

@testable import StarlingQBFT

@Suite("A proposer's choice among its votes")
struct VoteChoiceTests {
    private let addresses: [Address] = (0..<10).map { CliqueFixture.address(Character("\($0)")) }.sorted()

    /// Returns the validators after they have taken turns for 60 blocks.
    private func run(validators: Int, epoch: UInt64, proposals: (Address) -> [BFTExtraData.Vote]) -> [Address] {
        var tally = ValidatorTally(validators: Array(addresses.prefix(validators)))
        var proposer = Address.zero
        for number in UInt64(1)...60 {
            proposer = tally.validators.first { $0 > proposer } ?? tally.validators[0]
            let vote = tally.nextVote(of: proposer, among: proposals(proposer), number: number, epoch: epoch)
            tally.apply(vote, by: proposer, number: number, epoch: epoch)
        }
        return tally.validators
    }

    @Test(arguments: 2...6, [UInt64(7), 30_000])
    func unanimousChangesAllPass(validators: Int, epoch: UInt64) {
        for added in 1...3 {
            let votes =
                addresses[validators..<validators + added].map { BFTExtraData.Vote(recipient: $0, adds: true) }
                + [BFTExtraData.Vote(recipient: addresses[0], adds: false)]
            #expect(
                run(validators: validators, epoch: epoch) { _ in votes } == Array(addresses[1..<validators + added]))
        }
    }

    @Test func votesThatBecomeAMajorityByARemovalPass() {
        let add = BFTExtraData.Vote(recipient: addresses[0], adds: true)
        let remove = BFTExtraData.Vote(recipient: addresses[4], adds: false)
        var tally = ValidatorTally(validators: Array(addresses[1...4]))
        for (voter, vote) in [(1, add), (2, add), (1, remove), (2, remove), (3, remove)] {
            tally.apply(vote, by: addresses[voter], number: 1, epoch: 0)
        }
        let vote = tally.nextVote(of: addresses[1], among: [remove, add], number: 6, epoch: 0)
        tally.apply(vote, by: addresses[1], number: 6, epoch: 0)
        #expect(tally.validators == Array(addresses[0...3]))
    }
}
