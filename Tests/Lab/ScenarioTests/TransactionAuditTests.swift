import StarlingBlocks
import StarlingEthCrypto
import StarlingGenesis
import StarlingPrimitives
import Testing

@testable import StarlingLab
@testable import StarlingScenarios

@Suite("The audit of accepted transactions")
struct TransactionAuditTests {
    private let scenario: Scenario
    private var workload: Workload
    private let hash: Hash32

    /// A node has accepted one transaction.
    init() throws {
        scenario = try PlaybookTests.small("transactions: { mix: 'uniform', per_second: 1, nodes: 2, accounts: 1 }")
        workload = try #require(
            Workload(scenario, seed: 1, keys: [DevAccounts.key(0)], config: Genesis.devnet().config))
        workload.set(Workload.Market(baseFee: 1, unixTime: 0), at: 1)
        let first = workload.takeTurn()
        hash = try #require(first)
        _ = workload.takeBatches(for: 1, at: 20)
        workload.received([.accepted], account: 0, at: 20)
    }

    private func holds(_ audit: TransactionAudit) -> Bool {
        ScenarioWatch(scenario, scenario.roster, config: Genesis.devnet().config).inclusion(audit).map(\.holds) == [
            true
        ]
    }

    @Test func aTransactionThatItsNodeNoLongerKnowsFailsTheRun() {
        #expect(workload.audit(nonces: [DevAccounts.address(0): 1]).unmined.isEmpty)
        var audit = workload.audit(nonces: [:])
        #expect(audit.unmined.map(\.hash) == [hash] && holds(audit))
        audit.vanished = [hash]
        #expect(!holds(audit))
    }

    @Test mutating func aFalseReasonFailsTheRun() {
        workload.dropped(hash, nonce: 0, account: 0, reason: "nonce too low")
        #expect(workload.audit(nonces: [:]).dropped == 1 && !holds(workload.audit(nonces: [:])))
    }
}
