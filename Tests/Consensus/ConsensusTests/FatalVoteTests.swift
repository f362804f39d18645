import StarlingBlocks
import StarlingEngines
import StarlingEthCrypto
import StarlingPrimitives
import StarlingSansIO
import Testing

@Suite("Votes that no chain survives")
struct FatalVoteTests {
    @Test("aren't cast by a signer of Clique, as long as nobody else could seal")
    func clique() throws {
        let own = CliqueProposal(subject: CliqueFixture.address("A"), authorizes: false)
        let nobody = CliqueProposal(subject: Address(), authorizes: true)
        let alone = try CliqueFixture(signers: "A", proposals: [own, nobody])
        for _ in 0..<10 { try alone.add(try alone.built(on: try alone.head(), by: "A").block) }
        #expect(try alone.rules.snapshot(at: try alone.head(), chain: alone.chain).signers == [own.subject])
        let two = try CliqueFixture(signers: "AB", proposals: [own])
        let block = try two.built(on: try two.head(), by: "A").block
        #expect(block.header.beneficiary == own.subject)
    }

    @Test("are valid in the blocks of others")
    func validity() throws {
        let node = try CliqueFixture(signers: "A")
        let own = CliqueProposal(subject: CliqueFixture.address("A"), authorizes: false)
        try node.add(try node.block(on: try node.head(), by: "A", vote: own))
        #expect(try node.rules.snapshot(at: try node.head(), chain: node.chain).signers == [])
    }

    @Test func reasons() {
        let (one, other) = (CliqueFixture.address("A"), CliqueFixture.address("B"))
        #expect(FatalVote.reason(against: one, adds: false, producers: [one]) != nil)
        #expect(FatalVote.reason(against: other, adds: false, producers: [one]) == nil)
        #expect(FatalVote.reason(against: one, adds: false, producers: [one, other]) == nil)
        #expect(FatalVote.reason(against: other, adds: true, producers: [one]) == nil)
        #expect(FatalVote.reason(against: Address(), adds: true, producers: [one]) != nil)
    }
}
