import StarlingSansIO
import StarlingStorage
import Testing

@testable import StarlingSync

@Suite("A state download that no peer serves")
struct StarvedStateTests {
    /// Returns the first second at which the download is given up, and the plan of that second or the last one.
    private func abandonment(_ change: (inout SyncFacts, _ second: Int) -> Void) -> (second: Int?, plan: SyncPlan) {
        var facts = SyncFacts()
        facts.mayDownloadState = true
        facts.head = 500
        facts.pivot = 492
        facts.oldestOffered = 0
        facts.state = .downloading(progress: 1)
        var clocks = SyncClocks()
        for second in 0...300 {
            change(&facts, second)
            clocks.update(facts, now: Instant(unixSeconds: UInt64(second)))
            if SyncPlan(facts, clocks).state == .abandon { return (second, SyncPlan(facts, clocks)) }
        }
        return (nil, SyncPlan(facts, clocks))
    }

    @Test func theWaitGrowsWithWhatWouldBeLost() {
        #expect(abandonment { _, _ in }.second == 20)
        #expect(abandonment { facts, _ in facts.downloadedEntries = 5_000_000 }.second == 120)
        #expect(abandonment { facts, _ in facts.mayDownloadState = false }.second == 15)
    }

    @Test func progressRestartsTheWait() {
        let result = abandonment { facts, second in facts.state = .downloading(progress: UInt64(min(second, 100))) }
        #expect(result.second == 120)
    }

    @Test func repeatedLocalWorkDoesNotRestartTheWait() {
        let result = abandonment { facts, second in
            facts.state = .downloading(progress: 1, waitsFor: second % 2 == 1 ? .localWork : .stateNotServed)
        }
        #expect(result.second == 20)
    }

    @Test func timeWithoutPeersDoesNotCount() {
        #expect(abandonment { facts, second in facts.oldestOffered = second < 200 ? nil : 0 }.second == 220)
    }

    @Test func aNodeThatCannotExecuteTheChainKeepsWaiting() {
        #expect(abandonment { facts, _ in facts.historyStart = 100 }.second == nil)
        #expect(abandonment { facts, _ in facts.historyFloor = 100 }.second == nil)
        #expect(abandonment { facts, _ in facts.isExecuting = false }.second == nil)
    }

    @Test func missingBodiesAreFetchedFirst() {
        let result = abandonment { facts, _ in facts.gaps.insert(1..<400) }
        #expect(result.second == nil)
        #expect(result.plan.backfill == 1..<400)
    }
}
