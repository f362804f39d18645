import StarlingEthWire
import StarlingPrimitives
import StarlingSansIO
import StarlingStorage
import Testing

@testable import StarlingLab
@testable import StarlingScenarios
@testable import StarlingSimulator

@Suite struct ClientProfileTests {
    @Test func responsesHaveEachClientsForm() throws {
        let chain = try PublicChain(now: Instant(unixSeconds: 1_760_000_000)).store
        let hashes = try (1...5).compactMap { try chain.canonicalHash($0) }
        let counts = ClientProfile.all.map { profile in
            var server = ClientServer(profile, chain: chain)
            server.holes = [2]
            let response = server.response(to: .getBlockBodies(requestID: 1, hashes), version: .eth69)
            return if case .blockBodies(_, let bodies)? = response { bodies.count } else { 0 }
        }
        #expect(counts == [1, 5, 4, 1, 4])

        var besu = ClientServer(.besu, chain: chain)
        besu.minItemBytes = 4 << 20
        let response = besu.response(to: .getReceipts(requestID: 1, hashes), version: .eth70)
        guard case .receipts(_, let receipts)? = response else { throw ScenarioError("no receipts") }
        #expect(try receipts.decoded().map(\.count) == [1, 1, 0] && receipts.isLastIncomplete)
    }

    @Test func aNodeWithoutPeersChecksThousandsOfRecordsAMinute() {
        let result = PublicNetworkCampaign(nodes: 10_000).run(seed: 2)
        #expect(result.violation == nil)
        #expect(result.firstMinuteRecords > 5_000)
    }
}
