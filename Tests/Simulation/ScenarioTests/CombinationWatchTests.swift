import EthNode
import Faults
import Primitives
import Testing

@testable import Scenarios

@Suite("Invariants of random configurations")
struct CombinationWatchTests {
    /// Judges 200 s of a network with one block a second, and returns the violated invariants.
    private func violated(
        _ features: String = "qbft", faults: [Disruption] = [], restoredAt: [Int: UInt64] = [:],
        warning: (node: Int, text: String)? = nil,
        _ change: (_ node: Int, inout CombinationSample.Reading) -> Void = { _, _ in }
    ) throws -> [CombinationViolation.Invariant] {
        let network = try CombinationNetwork(Combination(seed: 1, features: features, onProcesses: false), start: 0)
        let validators = (0..<4).compactMap(network.validatorAddress)
        var judge = CombinationWatch(network)
        var state = CombinationWatch.Circumstances(
            started: network.nodes.count, disruptions: faults, hadFault: !faults.isEmpty, hasVoted: true, submitted: [1]
        )
        state.restoredAt = restoredAt
        for second in stride(from: 0, through: 200, by: 5) {
            var sample = CombinationSample()
            sample.warnings = warning.map { [$0] } ?? []
            for node in state.running {
                var reading = CombinationSample.Reading(height: UInt64(10 + second), hash: .zero)
                reading.validators = validators
                reading.nonces = [1]
                change(node, &reading)
                sample.readings[node] = reading
            }
            state.hasBacklog = second < 50
            judge.observe(sample, state, at: second)
        }
        return judge.violations.map(\.invariant)
    }

    private func halt(_ node: Int, _ reading: inout CombinationSample.Reading) {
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

    @Test func stuckNodesTransactionsAndVotesAreDetected() throws {
        #expect(try violated { if $0 == 2 { halt($0, &$1) } } == [.following])
        #expect(try violated { if $0 == 6 { $1.nonces = [] } } == [.newcomers])
        #expect(try violated { $1.nonces = [0] } == [.inclusion])
        #expect(try violated("qbft,votes") == [.votes])
        #expect(try violated("qbft,votes", faults: [Disruption("voter", .crash, [[1]])]) == [])
    }

    @Test func forksAndRoundChangesAreDetected() throws {
        #expect(try violated { if $0 == 2 { $1.hash = UInt256.one.bigEndian } } == [.agreement])
        #expect(try violated { $1.round = $1.height % 2 } == [.rounds])
    }

    @Test func healthIsCheckedInBothDirections() throws {
        #expect(try violated { $1.healthProblems = ["stalled"] } == [.falseAlarm])
        #expect(try violated(faults: [Disruption("crash", .crash, [[0, 1]])]) { $1.height = 10 } == [.missedAlarm])
        #expect(try violated("qbft,empty-block-period", halt) == [.falseAlarm])
        #expect(try violated("qbft,empty-block-period") { $1.height = 10 } == [])
    }

    @Test func aReorganizationAtTheSameHeightIsANewBlock() throws {
        let violations = try violated("clique", faults: [Disruption("crash", .crash, [[0, 1]])]) { node, reading in
            if reading.height < 180 { halt(node, &reading) } else { reading.hash = UInt256.one.bigEndian }
            reading.height = 10
        }
        #expect(violations == [])
    }

    @Test func warningsCountWithoutFaultsAndPenaltiesAlways() throws {
        let faults = [Disruption("crash", .crash, [[1]])]
        #expect(try violated(warning: (0, "no peers")) == [.warnings])
        #expect(try violated(faults: faults, warning: (0, "no peers")) == [])
        #expect(try violated(faults: faults) { $1.offences = [(nil, "wrongFork")] } == [.penalties])
        #expect(try violated("qbft,votes", warning: (0, Standstill.awaitsVote)).contains(.warnings))
        #expect(try !violated("qbft,votes", warning: (4, Standstill.awaitsVote)).contains(.warnings))
    }

    @Test func onlyARestoredValidatorWithoutALaterBlockMayWait() throws {
        for (restoredAt, isExcused) in [([1: 10], true), ([1: 9], false), ([2: UInt64(10)], false)] {
            let violations = try violated("qbft,empty-block-period", restoredAt: restoredAt) {
                $1.height = 10
                if $0 == 1 { $1.healthProblems = [SigningStatus.command] }
            }
            #expect(violations == (isExcused ? [] : [.falseAlarm]))
        }
    }
}
