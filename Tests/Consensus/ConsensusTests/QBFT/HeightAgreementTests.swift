import StarlingBlocks
import StarlingEngines
import StarlingEthCrypto
import StarlingPrimitives
import StarlingRLP
import Testing

@testable import StarlingQBFT

@Suite("QBFT: agreement on a block")
struct HeightAgreementTests {
    @Test("without faults, a block is decided in round 0", arguments: [1, 2, 3, 4, 7])
    func firstRound(validators: Int) throws {
        var fixture = try QBFTFixture(validators: validators)
        try fixture.beginAll()
        #expect(fixture.committed.count == validators)
        #expect(Set(fixture.committed.values.map(\.hash)).count == 1)
        let block = try #require(fixture.committed[0])
        // The genesis has no author, so the first validator begins.
        #expect(block.header.beneficiary == fixture.address(0) && block.header.bft?.round == 0)
        #expect(fixture.add(block) == nil && fixture.offences.isEmpty)
    }

    /// Besu once sent round changes while it still waited for the block to become due.
    @Test("there is no round change before the block period is over")
    func noEarlyRoundChange() throws {
        var fixture = try QBFTFixture(validators: 4)
        try fixture.call(0) { $0.expired(round: 0) }
        #expect(fixture.timers.isEmpty && fixture.agreements[0].ownMessages.isEmpty)
        // The others are still waiting when the proposal arrives, and take part anyway.
        try fixture.call(0) { $0.begin() }
        #expect(fixture.committed.count == 4 && fixture.agreements.allSatisfy { $0.round == 0 })
    }

    /// An isolated Besu validator keeps advancing to later and longer rounds.
    @Test("a partitioned validator stays in its round")
    func partitioned() throws {
        var fixture = try QBFTFixture(validators: 4)
        fixture.isLost = { _, _, _ in true }
        try fixture.beginAll()
        for _ in 0..<5 { try fixture.expireAll() }
        #expect(fixture.agreements.map(\.round) == [1, 1, 1, 1] && fixture.timers.isEmpty)
        // The partition heals, and the validators resend their messages.
        fixture.isLost = { _, _, _ in false }
        for (index, message) in fixture.agreements.enumerated().flatMap({ index, agreement in
            agreement.ownMessages.map { (index, $0) }
        }) {
            for other in 0..<4 where other != index { try fixture.deliver(message, to: other) }
            try fixture.call(index) { _ in }
        }
        #expect(fixture.committed.count == 4)
    }

    @Test("a validator skips to the highest round that f + 1 validators have reached")
    func drift() throws {
        var fixture = try QBFTFixture(validators: 4)
        let change = { (index: Int, round: UInt64) in
            JustifiedRoundChange(
                signed: Signed(RoundChange(height: 1, round: round, prepared: nil), by: fixture.keys[index]),
                prepared: nil)
        }
        let (far, near) = (change(2, 9), change(3, 5))
        try fixture.call(1) { $0.begin() }
        fixture.isLost = { _, _, _ in true }
        // A single validator may be lying.
        try fixture.call(1) { $0.received(.roundChange(far), by: far.signed.author ?? Address()) }
        #expect(fixture.agreements[1].round == 0)
        try fixture.call(1) { $0.received(.roundChange(near), by: near.signed.author ?? Address()) }
        #expect(fixture.agreements[1].round == 5)
        #expect(fixture.agreements[1].rounds.map(\.round) == [nil, 5, 9, 5])
    }

    /// Besu's chains stalled because such a block had the digest of another round.
    @Test("a block that was prepared in an earlier round is proposed again")
    func preparedBlock() throws {
        var fixture = try QBFTFixture(validators: 4)
        // Only validator 3 receives the commits, and decides the block.
        fixture.isLost = { message, _, to in message.kind == .commit && to != 3 }
        try fixture.beginAll()
        #expect(fixture.committed.keys.sorted() == [3])
        fixture.isLost = { _, _, _ in false }
        try fixture.expireAll()
        #expect(fixture.committed.count == 4 && Set(fixture.committed.values.map(\.hash)).count == 1)
        let later = try #require(fixture.committed[0])
        #expect(later.header.bft?.round == 1 && later.header.beneficiary == fixture.address(0))
        #expect(later.header != fixture.committed[3]?.header && fixture.add(later) == nil)
    }

    @Test("a silent proposer costs one round")
    func silence() throws {
        var fixture = try QBFTFixture(validators: 4)
        fixture.isLost = { _, from, _ in from == 0 }
        try fixture.beginAll()
        #expect(fixture.committed.isEmpty)
        try fixture.expireAll()
        #expect(fixture.committed.count == 4)
        #expect(fixture.committed[1]?.header.beneficiary == fixture.address(1))
    }

    /// A late round takes half a minute or more to time out.
    @Test("a round whose proposer restarted during it is skipped")
    func restartedProposer() throws {
        var fixture = try QBFTFixture(validators: 4)
        fixture.isLost = { message, _, _ in message.kind == .proposal && message.round == 0 }
        try fixture.beginAll()
        let old = fixture.agreements[1]
        fixture.agreements[1] = HeightAgreement(
            parent: old.parent, validators: old.validators, key: fixture.keys[1], spent: 1)
        try fixture.call(1) { $0.begin() }
        #expect(fixture.committed.isEmpty)
        try fixture.expireAll()
        #expect(fixture.committed.count == 4 && fixture.committed[0]?.header.bft?.round == 2)
    }

    @Test("after a restart a validator votes only in later rounds, and keeps its lock")
    func restart() throws {
        var fixture = try QBFTFixture(validators: 4)
        fixture.isLost = { message, _, _ in message.kind == .commit }
        try fixture.beginAll()
        let block = try fixture.block(by: fixture.address(0))
        let digest = try #require(block.header.bftDigest(round: 0))
        let prepares = fixture.keys.map { Signed(Prepare(height: 1, round: 0, digest: digest), by: $0) }
        let lock = PreparedBlock(round: 0, block: block, prepares: prepares)
        let old = fixture.agreements[2]
        fixture.agreements[2] = HeightAgreement(
            parent: old.parent, validators: old.validators, key: fixture.keys[2], spent: 0, lock: lock)
        let proposal = JustifiedProposal(
            signed: Signed(Proposal(height: 1, round: 0, block: block), by: fixture.keys[0]), roundChanges: [],
            prepares: [])
        try fixture.deliver(proposal.message, to: 2)
        #expect(fixture.agreements[2].isWaiting && fixture.agreements[2].ownMessages.isEmpty)
        fixture.isLost = { _, _, _ in true }
        try fixture.call(2) { $0.begin() }
        let message = try #require(fixture.agreements[2].ownMessages.first)
        guard case .valid(.roundChange(let change), _) = fixture.verdict(on: message) else {
            Issue.record("\(fixture.verdict(on: message))")
            return
        }
        #expect(change.signed.content.round == 1 && change.prepared == lock)
    }

    @Test("equivocation in proposals and votes is reported")
    func equivocation() throws {
        var fixture = try QBFTFixture(validators: 4)
        fixture.isLost = { _, _, _ in true }
        try fixture.beginAll()
        let other = try fixture.sealed(
            fixture.block(by: fixture.address(0), vote: .init(recipient: fixture.address(1), adds: false)), by: [])
        for block in [try fixture.block(by: fixture.address(0)), other] {
            let signed = Signed(Proposal(height: 1, round: 0, block: block), by: fixture.keys[0])
            try fixture.deliver(JustifiedProposal(signed: signed, roundChanges: [], prepares: []).message, to: 2)
            let digest = try #require(block.header.bftDigest(round: 0))
            try fixture.deliver(
                QBFTMessage(Signed(Prepare(height: 1, round: 0, digest: digest), by: fixture.keys[1])), to: 2)
        }
        #expect(fixture.offences == [.twoProposals, .twoVotes])
    }

    @Test("proposers rotate, starting after the parent's author")
    func proposers() throws {
        let addresses = try (0..<4).map { try QBFTFixture.key($0).publicKey.address }.sorted()
        let set = ValidatorSet(addresses)
        var parent = Header()
        #expect((0..<5).map { set.proposer(after: parent, round: $0) } == [0, 1, 2, 3, 0].map { addresses[$0] })
        parent.beneficiary = addresses[2]
        #expect((0..<3).map { set.proposer(after: parent, round: $0) } == [3, 0, 1].map { addresses[$0] })
        // The author was voted out.
        let fewer = ValidatorSet([addresses[0], addresses[1], addresses[3]])
        #expect(fewer.proposer(after: parent, round: 0) == addresses[3])
        #expect(ValidatorSet([]).proposer(after: parent, round: 0) == nil)
    }
}
