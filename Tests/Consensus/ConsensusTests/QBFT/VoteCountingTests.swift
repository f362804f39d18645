import StarlingBlocks
import StarlingEthCrypto
import StarlingPrimitives
import Testing

@testable import StarlingQBFT

/// Tests each rule of `HeightAgreement` in isolation, by feeding one validator the others' messages.
@Suite("QBFT: which votes a validator counts")
struct VoteCountingTests {
    private let fixture: QBFTFixture
    /// Validator 0's block for round 0.
    private let block: Block
    private let other: Block

    init() throws {
        fixture = try QBFTFixture(validators: 4)
        block = try fixture.block(by: fixture.address(0))
        other = try fixture.block(by: fixture.address(3))
    }

    // MARK: Helpers

    /// A validator that has started round 0.
    private func validator(_ index: Int) -> HeightAgreement {
        var agreement = fixture.agreements[index]
        agreement.begin()
        agreement.actions = []
        return agreement
    }

    private func digest(_ block: Block, _ round: UInt64 = 0) throws -> Hash32 {
        try #require(block.header.bftDigest(round: round))
    }

    private func prepare(_ author: Int, _ block: Block, round: UInt64 = 0) throws -> Signed<Prepare> {
        Signed(Prepare(height: 1, round: round, digest: try digest(block, round)), by: fixture.keys[author])
    }

    private func commit(_ author: Int, _ block: Block) throws -> Commit {
        let digest = try digest(block)
        return Commit(height: 1, round: 0, digest: digest, seal: fixture.keys[author].sign(digest))
    }

    private func change(_ author: Int, to round: UInt64, _ lock: PreparedBlock? = nil) throws -> JustifiedRoundChange {
        let prepared = try lock.map { RoundChange.Prepared(round: $0.round, digest: try digest($0.block, $0.round)) }
        return JustifiedRoundChange(
            signed: Signed(RoundChange(height: 1, round: round, prepared: prepared), by: fixture.keys[author]),
            prepared: lock)
    }

    private func propose(_ block: Block, round: UInt64 = 0, to agreement: inout HeightAgreement) throws {
        let proposer = Int(round)
        let signed = Signed(Proposal(height: 1, round: round, block: block), by: fixture.keys[proposer])
        let proposal = JustifiedProposal(signed: signed, roundChanges: [], prepares: [])
        agreement.received(.proposal(proposal, digest: try digest(block, round)), by: fixture.address(proposer))
    }

    private func receive(_ verified: VerifiedMessage, by author: Int, _ agreement: inout HeightAgreement) {
        agreement.received(verified, by: fixture.address(author))
    }

    private func locks(_ agreement: HeightAgreement) -> Int {
        agreement.actions.count { if case .save = $0 { true } else { false } }
    }

    private func kinds(_ agreement: HeightAgreement) -> [QBFTMessage.Kind] { agreement.ownMessages.compactMap(\.kind) }

    // MARK: Votes

    @Test("locking needs a quorum of prepares for a block that this validator has validated")
    func prepares() throws {
        var agreement = validator(1)
        try propose(block, to: &agreement)
        #expect(agreement.actions == [.judge(block)])
        receive(.prepare(try prepare(0, block)), by: 0, &agreement)
        receive(.prepare(try prepare(2, other)), by: 2, &agreement)
        agreement.judged(other.hash, isValid: true)
        #expect(kinds(agreement) == [], "another block was judged")
        agreement.judged(block.hash, isValid: true)
        #expect(kinds(agreement) == [.prepare] && locks(agreement) == 0, "one of three votes is for another block")
        receive(.prepare(try prepare(2, block)), by: 2, &agreement)
        #expect(locks(agreement) == 0, "the first vote counts")
        receive(.prepare(try prepare(3, block)), by: 3, &agreement)
        #expect(locks(agreement) == 1)
    }

    @Test("votes that arrive before the block is validated count afterwards")
    func earlyVotes() throws {
        var agreement = validator(1)
        try propose(block, to: &agreement)
        for author in [0, 2, 3] {
            receive(.prepare(try prepare(author, block)), by: author, &agreement)
            receive(.commit(try commit(author, block)), by: author, &agreement)
        }
        #expect(agreement.actions == [.judge(block)])
        agreement.judged(block.hash, isValid: true)
        #expect(locks(agreement) == 1 && agreement.actions.contains { if case .commit = $0 { true } else { false } })
    }

    @Test("an invalid block gets no vote, and its proposer is reported")
    func invalidBlock() throws {
        var agreement = validator(1)
        try propose(block, to: &agreement)
        agreement.judged(block.hash, isValid: false)
        #expect(agreement.actions == [.judge(block), .accuse(fixture.address(0), .invalidBlock, round: 0)])
        #expect(agreement.ownMessages.isEmpty)
    }

    @Test("a commit vote is sent only once the lock is on disk, and only in its round")
    func savedLock() throws {
        var agreement = validator(1)
        try propose(block, to: &agreement)
        agreement.judged(block.hash, isValid: true)
        agreement.saved(lockOf: 0)
        #expect(kinds(agreement) == [.prepare], "nothing is locked")
        for author in [0, 2] { receive(.prepare(try prepare(author, block)), by: author, &agreement) }
        #expect(locks(agreement) == 1 && kinds(agreement) == [.prepare], "the lock isn't on disk")
        var late = agreement
        late.expired(round: 0)
        late.saved(lockOf: 0)
        #expect(kinds(late) == [.roundChange], "the round is over")
        agreement.saved(lockOf: 0)
        agreement.saved(lockOf: 0)
        #expect(kinds(agreement) == [.prepare, .commit])
    }

    @Test("deciding needs a quorum of commits for the block")
    func commits() throws {
        var agreement = validator(1)
        try propose(block, to: &agreement)
        agreement.judged(block.hash, isValid: true)
        func committed() -> Block? {
            for case .commit(let block) in agreement.actions { return block }
            return nil
        }
        receive(.commit(try commit(0, block)), by: 0, &agreement)
        receive(.commit(try commit(2, block)), by: 2, &agreement)
        #expect(committed() == nil)
        var mixed = agreement
        receive(.commit(try commit(3, other)), by: 3, &mixed)
        #expect(mixed.actions == agreement.actions, "for another block")
        receive(.commit(try commit(3, block)), by: 3, &agreement)
        let sealed = try #require(committed())
        #expect(fixture.add(sealed) == nil && sealed.header.bftSealers.count == 3)
    }

    @Test("a non-validator sends nothing")
    func listener() throws {
        let old = fixture.agreements[0]
        for key in try [nil, QBFTFixture.key(99)] {
            var agreement = HeightAgreement(parent: old.parent, validators: old.validators, key: key)
            agreement.begin()
            try propose(block, to: &agreement)
            for author in 0..<4 { receive(.roundChange(try change(author, to: 4)), by: author, &agreement) }
            #expect(agreement.actions.isEmpty && agreement.ownMessages.isEmpty && !agreement.isValidator)
        }
    }

    // MARK: Rounds

    @Test("a proposal in a later round needs a quorum of round changes")
    func quorumOfChanges() throws {
        var agreement = validator(1)
        agreement.expired(round: 0)
        receive(.roundChange(try change(0, to: 1)), by: 0, &agreement)
        #expect(kinds(agreement) == [.roundChange] && !agreement.actions.contains(.build))
        receive(.roundChange(try change(2, to: 1)), by: 2, &agreement)
        #expect(agreement.actions.contains(.build) && agreement.actions.contains(.startTimer(round: 1)))
        var header = block.header
        header.parentHash = block.hash
        agreement.built(Block(header: header, body: block.body))
        #expect(kinds(agreement) == [.roundChange], "a block for another parent")
        agreement.built(try fixture.block(by: fixture.address(1)))
        #expect(kinds(agreement) == [.roundChange, .proposal, .prepare])
    }

    @Test("a proposer proposes the block prepared in the highest round")
    func newestLock() throws {
        let old = PreparedBlock(round: 0, block: block, prepares: try [0, 1, 3].map { try prepare($0, block) })
        let later = other.sealed(round: 1, [])
        let new = PreparedBlock(
            round: 1, block: later, prepares: try [0, 1, 3].map { try prepare($0, later, round: 1) })
        var agreement = validator(2)
        for round in [0, 1] as [UInt64] { agreement.expired(round: round) }
        receive(.roundChange(try change(0, to: 2, new)), by: 0, &agreement)
        receive(.roundChange(try change(3, to: 2, old)), by: 3, &agreement)
        let message = try #require(agreement.ownMessages.first { $0.kind == .proposal })
        guard case .valid(.proposal(let proposal, _), _) = fixture.verdict(on: message) else {
            Issue.record("\(fixture.verdict(on: message))")
            return
        }
        #expect(proposal.signed.content.block.hash == other.hash)
    }

    @Test("votes for a later round count once the validator enters it")
    func laterVotes() throws {
        var agreement = validator(2)
        let next = try fixture.block(by: fixture.address(1)).sealed(round: 1, [])
        for author in [0, 3] { receive(.prepare(try prepare(author, next, round: 1)), by: author, &agreement) }
        #expect(agreement.round == 0)
        try propose(next, round: 1, to: &agreement)
        #expect(agreement.round == 1 && agreement.actions.contains(.entered(round: 1)))
        agreement.judged(next.hash, isValid: true)
        #expect(locks(agreement) == 1)
    }

    @Test("stale round changes and timeouts are ignored")
    func staleEvents() throws {
        var agreement = validator(1)
        for round in [9, 5] as [UInt64] { receive(.roundChange(try change(3, to: round)), by: 3, &agreement) }
        #expect(agreement.rounds.map(\.round) == [nil, 0, nil, 9])
        agreement.expired(round: 0)
        agreement.expired(round: 0)
        #expect(agreement.round == 1)
    }

    @Test("messages are resent once to a validator in an earlier round")
    func informed() throws {
        var agreement = validator(1)
        agreement.expired(round: 0)
        agreement.actions = []
        for _ in 0..<2 { receive(.prepare(try prepare(3, block)), by: 3, &agreement) }
        #expect(agreement.actions == [.inform(fixture.address(3))])
    }

    @Test("a failed import leads to a round change")
    func failedCommit() throws {
        var agreement = validator(1)
        try propose(block, to: &agreement)
        agreement.judged(block.hash, isValid: true)
        for author in [0, 2, 3] { receive(.commit(try commit(author, block)), by: author, &agreement) }
        agreement.expired(round: 0)
        #expect(agreement.round == 0, "it is decided")
        agreement.actions = []
        agreement.commitFailed()
        #expect(agreement.actions == [.startTimer(round: 0)])
        agreement.expired(round: 0)
        #expect(agreement.round == 1)
    }
}
