import StarlingEngines
import StarlingFaults
import Testing

@testable import StarlingLab
@testable import StarlingScenarios

@Suite("Random configurations")
struct CombinationTests {
    @Test(arguments: [(1, .processes), (21, .simulator)] as [(UInt64, Driver)])
    func twentySeedsAreValidAndCoverEveryPair(first: UInt64, driver: Driver) throws {
        var coverage = PairCoverage(of: ChaosFeature.available(on: driver))
        let drawn = (first..<first + 20).map { Combination(seed: $0, driver: driver) }
        for one in drawn {
            #expect(try Combination(seed: one.seed, features: "\(one)", driver: driver).text == one.text)
            var scenario = try one.scenario()
            if one.has(.qbft) { scenario.consensus = QBFT.self }
            try Requirements(of: scenario).check(for: driver)
            coverage.add(one.features)
        }
        #expect(coverage.missing == [])
        #expect(drawn[0].text == Combination(seed: first, driver: driver).text)
        #expect(
            drawn.count { $0.features.isDisjoint(with: ChaosFeature.faults) } >= 5)
    }

    @Test func aCustomConsensusKeepsTheFeaturesThatApply() throws {
        let drawn = (1...20).map { Combination(seed: $0, driver: .simulator, consensus: ProofOfWork.self) }
        let missing = Set(ChaosFeature.available(on: .simulator)).subtracting(drawn.flatMap(\.features))
        #expect(missing == [.clique, .qbft, .emptyBlockPeriod, .votes, .faultyValidator, .keylessRelay])
        #expect(try drawn.allSatisfy { try $0.scenario().consensusName == ProofOfWork.title })
        #expect(throws: Misstatement.self) {
            try Combination(seed: 1, features: "votes", driver: .simulator, consensus: ProofOfWork.self)
        }
    }

    @Test func coverageCountsOnlyCompatiblePairs() {
        var coverage = PairCoverage(of: [.clique, .qbft, .emptyBlockPeriod, .votes])
        coverage.add([.qbft, .emptyBlockPeriod, .votes])
        #expect(coverage.summary == "3 of 4 compatible pairs of features covered; missing: clique+votes")
    }

    @Test(arguments: [
        "", "votes", "clique,qbft", "qbft,pruning", "clique,empty-block-period", "qbft,quic", "qbft,unknown",
    ])
    func impossibleFeaturesAreRefused(text: String) {
        #expect(throws: Misstatement.self) { try Combination(seed: 1, features: text, driver: .simulator) }
    }

    @Test func minimizationKeepsTheCauseAndItsPrerequisites() async throws {
        let full = try Combination(
            seed: 3, features: "qbft,sentries,snap-sync,pruning,newcomers,votes,crashes", driver: .simulator)
        // The votes can go only after the sentries, which takes a second pass.
        let least = await full.shrunk {
            $0.features.isSuperset(of: [.pruning, .newcomers])
                && ($0.features.contains(.votes) || !$0.features.contains(.sentries))
        }
        #expect("\(least)" == "qbft,snap-sync,pruning,newcomers" && least.seed == 3)
    }

    @Test func otherSeedsOvertakeThoseWithSlowExecution() throws {
        let all = try (UInt64(1)...4).map {
            try Combination(seed: $0, features: $0 <= 2 ? "qbft,slow-execution" : "qbft", driver: .processes)
        }
        var queue = SeedQueue(all.makeIterator(), jobs: 2, slowJobs: 1)
        var started = [queue.start(), queue.start(), queue.start()]
        for index in [0, 1, 2] {
            queue.finish(all[index].seed)
            started.append(queue.start())
        }
        #expect(started.map { $0?.seed } == [1, 3, nil, 2, 4, nil])
    }

    @Test func aNetworkHasEnoughValidatorsForItsFaultBound() throws {
        let bound = FaultBound(divisor: 5)
        var combination = try Combination(seed: 1, features: "qbft,crashes,partitions,restores", driver: .simulator)
        combination.faultBound = bound
        #expect(try combination.scenario().signers == 6)
        for seed in UInt64(1)...10 {
            #expect(try ChaosPlaybook(seed: seed, consensus: ["qbft"], bound: bound).scenario().signers >= 6)
        }
    }
}
