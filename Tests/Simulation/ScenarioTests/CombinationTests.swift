import Faults
import Testing

@testable import Scenarios

@Suite("Random configurations")
struct CombinationTests {
    @Test(arguments: [(1, true), (21, false)] as [(UInt64, Bool)])
    func twentySeedsAreValidAndCoverEveryPair(first: UInt64, onProcesses: Bool) throws {
        var coverage = PairCoverage(of: ChaosFeature.available(onProcesses: onProcesses))
        let drawn = (first..<first + 20).map { Combination(seed: $0, onProcesses: onProcesses) }
        for one in drawn {
            #expect(try Combination(seed: one.seed, features: "\(one)", onProcesses: onProcesses) == one)
            coverage.add(one.features)
        }
        #expect(coverage.missing == [])
        #expect(drawn[0] == Combination(seed: first, onProcesses: onProcesses))
        #expect(
            drawn.count { $0.features.isDisjoint(with: ChaosFeature.faults) } >= 5)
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
        #expect(throws: Misstatement.self) { try Combination(seed: 1, features: text, onProcesses: false) }
    }

    @Test func minimizationKeepsTheCauseAndItsPrerequisites() async throws {
        let full = try Combination(
            seed: 3, features: "qbft,sentries,snap-sync,pruning,newcomers,votes,crashes", onProcesses: false)
        // The votes can go only after the sentries, which takes a second pass.
        let least = await full.minimized {
            $0.features.isSuperset(of: [.pruning, .newcomers])
                && ($0.features.contains(.votes) || !$0.features.contains(.sentries))
        }
        #expect("\(least)" == "qbft,snap-sync,pruning,newcomers" && least.seed == 3)
    }

    @Test func otherSeedsOvertakeThoseWithSlowExecution() throws {
        let all = try (UInt64(1)...4).map {
            try Combination(seed: $0, features: $0 <= 2 ? "qbft,slow-execution" : "qbft", onProcesses: true)
        }
        var queue = CombinationQueue(all.makeIterator(), jobs: 2, slowJobs: 1)
        var started = [queue.start(), queue.start(), queue.start()]
        for index in [0, 1, 2] {
            queue.finish(all[index])
            started.append(queue.start())
        }
        #expect(started == [all[0], all[2], nil, all[1], all[3], nil])
    }
}
