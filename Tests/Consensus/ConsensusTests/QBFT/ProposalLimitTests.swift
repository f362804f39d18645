import StarlingBlocks
import StarlingEthCrypto
import StarlingPrimitives
import StarlingSansIO
import Testing

@testable import StarlingQBFT

@Suite("QBFT: large proposals")
struct ProposalLimitTests {
    private func block(transactions count: Int) throws -> Block {
        let transaction = DynamicFeeTransaction(
            chainID: 1, nonce: 0, maxPriorityFeePerGas: 1, maxFeePerGas: 1, gasLimit: 1, to: Address(), value: .zero,
            data: [UInt8](repeating: 1, count: 100_000)
        ).signed(by: try QBFTFixture.key(0))
        return Block(header: Header(), body: BlockBody(transactions: Array(repeating: transaction, count: count)))
    }

    @Test func limitDropsAfterAFailedProposalAndRecovers() throws {
        var limit = ProposalLimit()
        limit.roundFailed()
        #expect(limit.bytes == .max)
        limit.proposed(try block(transactions: 40))
        limit.roundFailed()
        for (count, isPrompt, expected) in [(5, false, 500), (5, true, 750), (1, true, Int.max / 1000)] {
            limit.proposed(try block(transactions: count))
            limit.decided(isPrompt: isPrompt)
            #expect(limit.bytes / 1000 == expected)
        }
    }

    @Test func onlyTheProposersPrepareShowsThatAProposalIsUnderway() throws {
        let fixture = try QBFTFixture(validators: 4)
        let observer = HeightAgreement(
            parent: try fixture.head(), validators: fixture.agreements[0].validators, key: nil)
        for key in fixture.keys {
            var agreement = observer
            agreement.received(
                .prepare(Signed(Prepare(height: 1, round: 0, digest: Hash32()), by: key)), by: key.publicKey.address)
            #expect(agreement.isProposalUnderway == (key.publicKey.address == agreement.proposer))
        }
    }

    @Test(arguments: [(2, 1), (3, 2)]) func aLargeProposalDoublesTheRoundTimeout(count: Int, factor: Int) throws {
        let config = try QBFTFixture(validators: 4).rules.config
        var timer = RoundTimer(config)
        let start = Instant(unixSeconds: 1)
        timer.start(now: start)
        timer.proposed(try block(transactions: count))
        #expect(timer.deadline == start + .seconds(config.requestTimeout) * factor)
    }
}
