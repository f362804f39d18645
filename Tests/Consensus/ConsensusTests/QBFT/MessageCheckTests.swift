import StarlingBlocks
import StarlingEthCrypto
import StarlingPrimitives
import StarlingRLP
import StarlingSansIO
import Testing

@testable import StarlingQBFT

/// Breaks each rule of `MessageCheck` in isolation. A test's first verdict is for the same message without the
/// violation.
@Suite("QBFT: message validation")
struct MessageCheckTests {
    private let fixture: QBFTFixture

    init() throws { fixture = try QBFTFixture(validators: 4) }

    /// A verdict without its payload.
    private enum Result: Equatable {
        case valid, useless, unsigned
        case offence(ValidatorOffence.Kind)

        init(_ verdict: MessageCheck.Verdict) {
            self =
                switch verdict {
                case .valid: .valid
                case .useless, .throttled: .useless
                case .unsigned: .unsigned
                case .offence(let kind, _): .offence(kind)
                }
        }
    }

    // MARK: Helpers

    /// A block by a validator, as it is proposed in a round.
    private func block(
        by author: Int = 0, round: UInt64 = 0, _ change: (inout Header) -> Void = { _ in }
    ) throws -> Block {
        let block = try fixture.block(by: fixture.address(author)).sealed(round: round, [])
        var header = block.header
        change(&header)
        return Block(header: header, body: block.body)
    }

    /// The proposers are the validators 0, 1, 2, … in the rounds 0, 1, 2, …
    private func propose(
        _ block: Block, round: UInt64 = 0, by proposer: Int? = nil, _ changes: [Signed<RoundChange>] = [],
        _ prepares: [Signed<Prepare>] = []
    ) -> Result {
        let signed = Signed(
            Proposal(height: 1, round: round, block: block), by: fixture.keys[proposer ?? Int(round)])
        return Result(
            fixture.verdict(on: JustifiedProposal(signed: signed, roundChanges: changes, prepares: prepares).message))
    }

    private func claim(_ block: Block, round: UInt64) throws -> RoundChange.Prepared {
        RoundChange.Prepared(round: round, digest: try #require(block.header.bftDigest(round: round)))
    }

    private func change(
        _ author: Int, to round: UInt64 = 1, _ prepared: RoundChange.Prepared? = nil, height: UInt64 = 1
    ) -> Signed<RoundChange> {
        Signed(RoundChange(height: height, round: round, prepared: prepared), by: fixture.keys[author])
    }

    /// The prepares of validators for a block.
    private func prepares(
        _ block: Block, round: UInt64, by authors: [Int] = [0, 2, 3]
    ) throws -> [Signed<Prepare>] {
        let digest = try claim(block, round: round).digest
        return authors.map { Signed(Prepare(height: 1, round: round, digest: digest), by: fixture.keys[$0]) }
    }

    // MARK: Proposals

    @Test("a proposal's block must be valid, unsealed and of its round, and come from the proposer")
    func proposals() throws {
        #expect(propose(try block()) == .valid)
        #expect(propose(try block(by: 1), by: 1) == .useless, "it's the turn of another")
        let invalid = Result.offence(.invalidBlock)
        let seal = fixture.keys[0].sign(try claim(try block(), round: 0).digest)
        #expect(propose(try block().sealed(round: 0, [seal])) == invalid, "it has a seal already")
        #expect(propose(try block(round: 1)) == invalid)
        #expect(propose(try block { $0.difficulty = 2 }) == invalid)
        #expect(propose(try block { $0.gasUsed = $0.gasLimit + 1 }) == invalid)
        #expect(propose(try block { $0.timestamp -= 1 }) == invalid, "before the period is over")
        // This node's clock may be slow.
        #expect(propose(try block { $0.timestamp = fixture.now.unixSeconds + 10 }) == .useless)
    }

    @Test("a proposal for round 0 must have no justification")
    func firstRound() throws {
        let refused = Result.offence(.noProof)
        #expect(propose(try block(by: 1)) == refused, "a block of another author that nobody has prepared")
        #expect(propose(try block(), [change(1), change(2), change(3)]) == refused)
        #expect(propose(try block(), [], try prepares(try block(), round: 0)) == refused)
    }

    @Test("a later round may have a new block only if no round change names a prepared one")
    func newBlock() throws {
        let new = try block(by: 1, round: 1)
        let changes = [change(0), change(2), change(3)]
        #expect(propose(new, round: 1, changes) == .valid)
        let refused = Result.offence(.noProof)
        #expect(propose(try block(by: 2, round: 1), round: 1, changes) == refused, "a block of another author")
        #expect(propose(new, round: 1, changes, try prepares(new, round: 0)) == refused, "a proof without a claim")
        #expect(propose(new, round: 1, [change(0), change(2), change(3, height: 2)]) == refused)
        let stranger = Signed(RoundChange(height: 1, round: 1, prepared: nil), by: try QBFTFixture.key(99))
        #expect(propose(new, round: 1, [change(0), change(2), stranger]) == refused)
    }

    @Test("a prepared block is proposed again with exactly its certificate")
    func preparedBlock() throws {
        let (old, other) = (try block(by: 0, round: 1), try block(by: 3, round: 1))
        func propose(
            _ claim: RoundChange.Prepared, _ prepares: [Signed<Prepare>], _ more: RoundChange.Prepared? = nil
        ) -> Result {
            self.propose(old, round: 1, [change(0, to: 1, claim), change(2, to: 1, more), change(3)], prepares)
        }
        let (claimed, proof) = (try claim(old, round: 0), try prepares(old, round: 0))
        #expect(propose(claimed, proof) == .valid)
        let refused = Result.offence(.noProof)
        // A block can only have been prepared in an earlier round.
        for round in [1, 2] as [UInt64] {
            let late = propose(try claim(old, round: round), try prepares(old, round: round))
            #expect(late == refused, "prepared in round \(round)")
        }
        #expect(propose(try claim(other, round: 0), try prepares(other, round: 0)) == refused, "another block's proof")
        let mixed = Array(proof[..<2]) + (try prepares(old, round: 1, by: [3]))
        #expect(propose(claimed, mixed) == refused, "a prepare of another round")
        #expect(propose(claimed, try prepares(old, round: 0, by: [0, 2, 2])) == refused, "one of them twice")
        #expect(propose(claimed, proof, try claim(other, round: 0)) == refused, "two blocks prepared in one round")
    }

    @Test("the block prepared in the highest round wins")
    func newestBlock() throws {
        let (first, second) = (try block(by: 0, round: 2), try block(by: 1, round: 2))
        let changes = [change(0, to: 2, try claim(first, round: 0)), change(1, to: 2, try claim(second, round: 1))]
        func propose(_ block: Block, preparedIn round: UInt64) throws -> Result {
            self.propose(block, round: 2, changes + [change(3, to: 2)], try prepares(block, round: round))
        }
        #expect(try propose(second, preparedIn: 1) == .valid)
        #expect(try propose(first, preparedIn: 0) == .offence(.noProof))
    }

    // MARK: Round changes

    @Test("a round change must carry the certificate of its prepared block")
    func roundChanges() throws {
        let (block, other) = (try block(), try block(by: 3))
        func verdict(
            _ claim: RoundChange.Prepared?, _ block: Block?, _ prepares: [Signed<Prepare>], to round: UInt64 = 1
        ) -> Result {
            let proof = block.map { PreparedBlock(round: claim?.round ?? 0, block: $0, prepares: prepares) }
            let change = JustifiedRoundChange(signed: self.change(1, to: round, claim), prepared: proof)
            return Result(fixture.verdict(on: change.message))
        }
        let (claimed, proof) = (try claim(block, round: 0), try prepares(block, round: 0))
        #expect(verdict(nil, nil, []) == .valid && verdict(claimed, block, proof) == .valid)
        #expect(verdict(nil, nil, [], to: 0) == .useless, "nobody enters the first round")
        let refused = Result.offence(.noProof)
        let same = verdict(try claim(block, round: 1), block, try prepares(block, round: 1))
        #expect(same == refused, "prepared in the round that it enters")
        #expect(verdict(claimed, block, Array(proof[..<2])) == refused)
        #expect(verdict(claimed, other, proof) == refused, "another block")
        let swapped = Block(header: block.header, body: BlockBody(ommers: [other.header]))
        #expect(verdict(claimed, swapped, proof) == refused, "another body")
        let invalid = try self.block { $0.difficulty = 2 }
        #expect(verdict(try claim(invalid, round: 0), invalid, try prepares(invalid, round: 0)) == refused)
        // Messages that no client produces: a certificate without a prepared block, and more prepares than validators.
        #expect(verdict(nil, block, proof) == .useless)
        #expect(verdict(claimed, block, try prepares(block, round: 0, by: [0, 1, 2, 3, 0])) == .useless)
    }

    // MARK: Authors

    @Test("a vote is refused if its author is throttled or its signature is malleated")
    func authors() throws {
        let vote = QBFTMessage(try #require(try prepares(try block(), round: 0).first))
        #expect(Result(fixture.verdict(on: vote)) == .valid)
        let agreement = fixture.agreements[0]
        let check = MessageCheck(
            rules: fixture.rules, parent: agreement.parent, validators: agreement.validators, now: fixture.now)
        #expect(check.verdict(on: vote, admits: { $0 != fixture.address(0) }) == .useless)
        // Anyone can malleate a signature by negating s.
        var bytes = vote.payload
        let order = try #require(UInt256("0xfffffffffffffffffffffffffffffffebaaedce6af48a03bbfd25e8cd0364141"))
        let s = try #require(Hash32(bytes.suffix(33).dropLast()))
        let other = try #require(order.subtracting(UInt256(bigEndian: s))).bigEndian
        bytes.replaceSubrange((bytes.count - 33)..<(bytes.count - 1), with: other.bytes)
        bytes[bytes.count - 1] ^= 1
        #expect(Result(fixture.verdict(on: try QBFTMessage(id: vote.id, payload: bytes[...]))) == .unsigned)
    }
}
