import StarlingBlocks
import StarlingEngines
import StarlingEthCrypto
import StarlingPrimitives
import StarlingTestChains
import Testing

@testable import StarlingQBFT

@Suite("QBFT: validator set")
struct ValidatorSetTests {
    private let all: [Address]
    private let nonValidator: Address

    init() {
        all = Fixture.keys(7).map(\.publicKey.address)
        nonValidator = Fixture.address(99)
    }

    @Test("any two quorums share an honest validator")
    func sizes() {
        for count in 1...100 {
            let set = ValidatorSet((0..<count).map { index in Address { $0[0] = UInt8(index + 1) } })
            #expect(2 * set.quorum - count > set.maxFaulty, "\(count) validators")
            #expect(set.quorum <= count - set.maxFaulty, "\(count) validators: the honest ones suffice")
        }
        #expect(ValidatorSet([]).quorum == 1 && !ValidatorSet([]).isQuorum([]))
    }

    @Test("a quorum has no duplicates and no non-validators")
    func quorums() {
        let set = ValidatorSet(Array(all[..<4]))
        #expect(set.isQuorum([all[0], all[1], all[3]]) && set.isQuorum(set.all))
        #expect(!set.isQuorum([all[0], all[1]]))
        #expect(!set.isQuorum([all[0], all[1], all[1]]))
        #expect(!set.isQuorum([all[0], all[1], nil]) && !set.isQuorum(set.all + [nil]))
        #expect(!set.isQuorum([all[0], all[1], nonValidator]) && !set.isQuorum(set.all + [nonValidator]))
        #expect(!set.isQuorum(set.all + [all[0]]))
    }

    // MARK: Votes about validators

    /// The validators after votes `(voter, subject, adds)` in successive blocks.
    private func validators(
        _ count: Int, after votes: [(Int, Int, Bool)?], epoch: UInt64 = 0
    ) -> [Int] {
        var tally = ValidatorTally(validators: Array(all[..<count]))
        for (index, vote) in votes.enumerated() {
            let cast = vote.map { BFTExtraData.Vote(recipient: all[$0.1], adds: $0.2) }
            tally.apply(cast, by: all[vote?.0 ?? 0], number: UInt64(index + 1), epoch: epoch)
        }
        return tally.validators.compactMap { all.firstIndex(of: $0) }
    }

    @Test("a change needs a majority of the validators' newest votes")
    func majorities() {
        #expect(validators(4, after: [(0, 5, true), (1, 5, true)]) == [0, 1, 2, 3])
        #expect(validators(4, after: [(0, 5, true), (1, 5, true), (2, 5, true)]) == [0, 1, 2, 3, 5])
        #expect(validators(4, after: [(0, 5, true), (0, 5, true), (0, 5, true)]) == [0, 1, 2, 3])
        #expect(validators(4, after: [(0, 5, true), (0, 5, false), (1, 5, true), (2, 5, true)]) == [0, 1, 2, 3])
        #expect(validators(4, after: [(0, 1, false), (1, 1, false), (2, 1, true), (3, 1, false)]) == [0, 2, 3])
    }

    @Test("the votes of a removed validator, and the votes for an applied change, are discarded")
    func discardedVotes() {
        let removal: [(Int, Int, Bool)?] = [(0, 3, false), (1, 3, false), (2, 3, false)]
        // Two of three would be a majority, but one vote is the removed validator's.
        #expect(validators(4, after: [(3, 5, true)] + removal + [(0, 5, true)]) == [0, 1, 2])
        let added: [(Int, Int, Bool)?] = [(0, 5, true), (1, 5, true), (2, 5, true)]
        let removed: [(Int, Int, Bool)?] = [(1, 5, false), (2, 5, false), (3, 5, false), (4, 5, false)]
        #expect(validators(5, after: added + removed + [(1, 5, true), (2, 5, true)]) == [0, 1, 2, 3, 4])
    }

    @Test("votes expire at an epoch block, whose own vote is ignored")
    func epochs() {
        let votes: [(Int, Int, Bool)?] = [(0, 5, true), (1, 5, true)]
        #expect(validators(3, after: votes, epoch: 3) == [0, 1, 2, 5])
        #expect(validators(3, after: [votes[0], nil, nil, votes[1]], epoch: 3) == [0, 1, 2])
        #expect(validators(3, after: [nil, votes[0], votes[1]], epoch: 3) == [0, 1, 2])
    }
}
