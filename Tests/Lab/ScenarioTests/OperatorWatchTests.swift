import StarlingBlocks
import StarlingEthCrypto
import StarlingEthNode
import StarlingFaults
import StarlingPrimitives
import StarlingRLP
import Testing

@testable import StarlingLab
@testable import StarlingScenarios
@testable import StarlingSimulator

@Suite("The checks of an operator")
struct OperatorWatchTests {
    /// Judges 200 s of a network with one block a second, and returns the violated invariants.
    private func violated(
        _ features: String = "qbft", faults: [Disruption] = [], restoredAt: [Int: UInt64] = [:],
        warning: (node: Int, text: String)? = nil, silent: Set<Int> = [],
        _ change: (_ node: Int, inout Survey.Reading) -> Void = { _, _ in }
    ) throws -> [OperatorWatch.Invariant] {
        var scenario = try Combination(seed: 1, features: features, driver: .simulator).scenario()
        scenario.checks = Check.allCases
        var watch = OperatorWatch(scenario, try scenario.wiring(seed: 1))
        let addresses = (0..<scenario.nodes).map(DevAccounts.signer)
        var state = RunState(
            roster: scenario.roster, validatorAddresses: addresses, faultSchedule: FaultSchedule(scenario, seed: 1),
            submitter: Submitter(.devnet(), seed: 1, driver: .simulator))
        for fault in faults {
            var planned = Scenario.Fault(
                kind: fault.effect == .crash ? .crash : .partition, at: 0, lasts: nil, share: 0)
            planned.groups = fault.groups
            _ = state.faultSchedule.begin(planned, at: 0, running: [])
        }
        state.hadFault = !faults.isEmpty
        state.restoredAt = restoredAt
        for second in stride(from: 0, through: 200, by: 5) {
            state.survey = Survey()
            state.survey.silent = silent
            state.survey.warnings = warning.map { [$0] } ?? []
            for node in 0..<scenario.nodes where !state.isDown(node) && !silent.contains(node) {
                var reading = Survey.Reading(height: UInt64(10 + second), final: nil, peers: 1, pool: 0)
                reading.hash = .zero
                reading.round = 0
                reading.healthProblems = []
                reading.validators = Survey.Validators(Array(addresses.prefix(4)), needed: 3, among: addresses)
                change(node, &reading)
                state.survey.readings[node] = reading
            }
            state.now = Double(second)
            state.runningSubmissions = 1
            watch.observe(&state)
        }
        return watch.verdicts.filter { $0.outcome == .fails }.compactMap { OperatorWatch.Invariant(rawValue: $0.name) }
    }

    private func halt(_ node: Int, _ reading: inout Survey.Reading) {
        reading.height = 10
        reading.healthProblems = ["the head is old"]
    }

    @Test func aHaltCountsExactlyIfAQuorumIsConnectedByAnyPath() throws {
        func crash(_ nodes: Set<Int>) -> [Disruption] { [Disruption("crash", .crash, [nodes])] }
        #expect(try violated() == [])
        #expect(try violated(faults: crash([0]), halt) == [.progress])
        #expect(try violated(faults: crash([0, 1]), halt) == [])
        #expect(try violated("qbft,star", faults: crash([0]), halt) == [])
        #expect(try violated("qbft,sentries", faults: crash([4]), halt) == [.progress])
        #expect(try violated("qbft,sentries", faults: crash([4, 5]), halt) == [])
        #expect(try violated(faults: [Disruption("cut", .partition, [[0], [1], [2], [3]])], halt) == [.progress])
        #expect(try violated(faults: [Disruption("cut", .partition, [[0, 1]])], halt) == [])
    }

    @Test func stuckNodesRoundChangesAndPaddingAreDetected() throws {
        #expect(try violated { if $0 == 2 { halt($0, &$1) } } == [.following])
        #expect(try violated { $1.round = $1.height % 2 } == [.rounds])
        #expect(try violated(silent: [2]) == [.following])
        #expect(try violated { $1.padding = ($0, 1) } == [.authenticity])
    }

    @Test func aReadingKeepsThePaddingOfAnAncestorAndTheRoundOfTheHead() {
        var reading = Survey.Reading(height: 9, final: nil, peers: 0, pool: 0)
        for (number, padding) in [(9, 0), (7, 3), (8, 0)] as [(UInt64, Int)] {
            var extra = BFTExtraData(validators: [])
            extra.round = number
            var header = Header()
            header.number = number
            header.mixHash = .bftMixHash
            header.extraData = extra.rlp
            reading.inspect(
                padding == 0 ? header : Tampering.padded(header, with: [UInt8](repeating: 1, count: padding)))
        }
        #expect(reading.round == 9)
        #expect(reading.padding?.block == 7)
    }

    @Test func healthIsCheckedInBothDirections() throws {
        #expect(try violated { $1.healthProblems = ["stalled"] } == [.health])
        #expect(try violated(faults: [Disruption("crash", .crash, [[0, 1]])]) { $1.height = 10 } == [.health])
        #expect(try violated("qbft,empty-block-period", halt) == [.health])
        #expect(try violated("qbft,empty-block-period") { $1.height = 10 } == [])
    }

    @Test func aReorganizationAtTheSameHeightIsANewBlock() throws {
        let violations = try violated("clique", faults: [Disruption("crash", .crash, [[0, 1]])]) { node, reading in
            if reading.height < 180 { halt(node, &reading) } else { reading.hash = UInt256.one.bigEndian }
            reading.height = 10
        }
        #expect(violations == [])
    }

    @Test func warningsCountUntilTheFirstFault() throws {
        let faults = [Disruption("crash", .crash, [[1]])]
        #expect(try violated(warning: (0, "no peers")) == [.warnings])
        #expect(try violated(faults: faults, warning: (0, "no peers")) == [])
        #expect(try violated("qbft,votes", warning: (0, Standstill.awaitsVote)).contains(.warnings))
        #expect(try !violated("qbft,votes", warning: (4, Standstill.awaitsVote)).contains(.warnings))
    }

    @Test func onlyARestoredValidatorWithoutALaterBlockMayWait() throws {
        for (restoredAt, isExcused) in [([1: 10], true), ([1: 9], false), ([2: UInt64(10)], false)] {
            let violations = try violated("qbft,empty-block-period", restoredAt: restoredAt) {
                $1.height = 10
                $1.isSuspended = $0 == 1
                if $0 == 1 { $1.healthProblems = ["it may not sign"] }
            }
            #expect(violations == (isExcused ? [] : [.health]))
        }
    }
}
