import StarlingBlocks
import StarlingDevP2P
import StarlingEngines
import StarlingEthCrypto
import StarlingPrimitives
import StarlingRLP
import Testing

private struct Yes: VoteContent, RLPStruct {
    static let kind = "yes"
    var round: UInt64 = 0
    var value: UInt64 = 0
    static var fields: RLPFields<Self> { RLPFields(\.round, \.value) }
}

private struct No: VoteContent, RLPStruct {
    static let kind = "non"
    var round: UInt64 = 0
    var value: UInt64 = 0
    static var fields: RLPFields<Self> { RLPFields(\.round, \.value) }
}

@Suite("Signed votes, tallies and certificates")
struct SignedVoteTests {
    private let validators: GenesisValidators

    init() throws { validators = try OwnChainFixture(weights: [4, 3, 2, 1]).validators }

    private func vote(_ signer: Character, round: UInt64 = 1, _ value: UInt64 = 0) -> SignedVote<Yes> {
        validators.sign(Yes(round: round, value: value), by: CliqueFixture.key(signer))
    }

    @Test("a signature counts for its kind and its chain only, and in one form")
    func binding() throws {
        let vote = try SignedVote<Yes>(rlp: vote("A").rlp)
        #expect(validators.signer(of: vote) == CliqueFixture.address("A"))
        #expect(validators.signer(of: self.vote("X")) == nil)
        #expect(throws: RLPError.invalidValue) { try SignedVote<No>(rlp: vote.rlp) }
        var renamed = vote.rlp
        renamed.replaceSubrange(3..<6, with: "non".utf8)
        #expect(validators.signer(of: try SignedVote<No>(rlp: renamed)) == nil)
        for other in [try OwnChainFixture(), try OwnChainFixture(weights: [4, 3, 2, 1]) { $0.config.chainID += 1 }] {
            #expect(other.validators.signer(of: vote) == nil)
        }
        let order = try #require(UInt256("0xfffffffffffffffffffffffffffffffebaaedce6af48a03bbfd25e8cd0364141"))
        var high = vote.signature
        (high.s, high.recoveryID) = ((order &- UInt256(bigEndian: high.s)).bigEndian, high.recoveryID ^ 1)
        #expect(try high.recover(vote.content.digest(in: validators.domain)).address == CliqueFixture.address("A"))
        #expect(validators.signer(of: try SignedVote<Yes>(rlp: Array(vote.rlp.dropLast(65)) + high.bytes)) == nil)
    }

    @Test(
        "a quorum has two thirds of the weight, each validator once, and nobody else",
        arguments: [
            ("AB", true), ("ACD", true), ("BCD", false), ("AC", false), ("AA", false), ("ABX", false), ("", false),
        ])
    func quorums(signers: String, isQuorum: Bool) throws {
        let votes = signers.map { vote($0) }
        let certificate = Certificate(Yes(round: 1), signatures: votes.map(\.signature))
        #expect(validators.isQuorum(votes) == isQuorum)
        #expect(validators.isQuorum(try Certificate<Yes>(rlp: certificate.rlp)) == isQuorum)
    }

    @Test("a tally has the first vote of each validator's highest round")
    func tally() throws {
        var tally = VoteTally<Yes>(validators)
        let (a, content) = (CliqueFixture.address("A"), Yes(round: 1))
        let outcomes = [vote("A"), vote("A"), vote("A", 9), vote("A", round: 0), vote("X")].map { tally.add($0) }
        #expect(outcomes == [.counted(a), .known, .equivocation(a, first: vote("A")), .known, .stranger])
        #expect(outcomes.map(\.verdict) == [.accept, .ignore, .ignore, .ignore, .reject])
        tally.add(vote("C"))
        #expect(tally.weight(of: content) == 6 && tally.quorum(inRound: 1) == nil)
        tally.add(vote("B", 9))
        #expect(tally.certificate(for: content) == nil && tally.quorum(inRound: 1)?.count == 3)
        tally.add(vote("D"))
        #expect(validators.isQuorum(try #require(tally.certificate(for: content))))
        tally.add(vote("A", round: .max))
        #expect(tally.weight(of: content) == 3 && tally.weight(inRound: 1) == 6)
        #expect(tally.weights(since: 1) { UInt256($0.value).bigEndian } == [.zero: 7, UInt256(9).bigEndian: 3])
        #expect(tally.weights(since: 2) { _ in .zero } == [.zero: 4])
    }

    @Test("the lottery draws by weight")
    func lottery() {
        let winners = (0..<2_000).map { validators.drawn($0) }
        for (letter, expected) in zip("ABCD", [800, 600, 400, 200]) {
            #expect(abs(winners.count { $0 == CliqueFixture.address(letter) } - expected) < 70)
        }
    }

    @Test("weights may fill 64 bits; wrong ones, and those of a consensus without weights, are refused")
    func weights() throws {
        let node = try OwnChainFixture(weights: [.max - 3, 1, 1, 1])
        #expect(node.validators.quorumWeight == .max / 3 * 2 && node.validators.weight(of: Address()) == 0)
        #expect(External.obstacleOfWeights(in: node.genesis)?.hasSuffix("consensus doesn't support") == true)
        #expect(External.obstacleOfWeights(in: try OwnChainFixture().genesis) == nil)
        for (letter, weight) in zip("AAX", [.max, 0, 1] as [UInt64]) {
            var genesis = node.genesis
            GenesisValidators.setWeights([CliqueFixture.address(letter): weight], in: &genesis, title: External.title)
            #expect(GenesisValidators(genesis, title: External.title) == nil)
        }
    }

    @Test(arguments: [(2, 4, 6), (3, 3, 7), (5, 1, 9)] as [(UInt64, UInt64, UInt64)])
    func theQuorumFollowsTheFaultBound(divisor: UInt64, faulty: UInt64, quorum: UInt64) throws {
        let own = try OwnChainFixture(weights: [4, 3, 2, 1]) {
            FaultBound(divisor: divisor).write(to: &$0, title: External.title)
        }.validators
        #expect(own.faultyWeight == faulty && own.quorumWeight == quorum)
        #expect((own.domain == validators.domain) == (divisor == 3))
        var tally = VoteTally<Yes>(own)
        var small = VoteTally<Yes>(own.withQuorum(7))
        for signer in "AB" {
            let vote = own.sign(Yes(), by: CliqueFixture.key(signer))
            tally.add(vote)
            small.add(vote)
        }
        #expect((tally.certificate(for: Yes()) != nil) == (quorum <= 7))
        let certificate = try #require(small.certificate(for: Yes()))
        #expect(own.isQuorum(certificate) == (quorum <= 7) && own.withQuorum(7).isQuorum(certificate))
        #expect(!own.withQuorum(0).isQuorum(Certificate(Yes())))
    }
}
