import StarlingBlocks
import StarlingPrimitives
import StarlingSansIO
import StarlingStorage
import Testing

@testable import StarlingEthNode

@Suite struct TrustedImportTests {
    @Test(arguments: [false, true]) func aHeadThatArrivesDuringAnImportStaysPending(arrives: Bool) throws {
        var schedule = TrustedImport()
        schedule.start()
        let segment = TrustedChain.Segment(top: BlockID(number: 5, hash: .zero), low: 1, next: .zero, isJoined: true)
        let range = schedule.begin(segment, below: .max, now: Instant(unixSeconds: 1))
        if arrives { schedule.start() }
        schedule.finish(try #require(range), newHead: 5, hasFailed: false)
        #expect(schedule.isPending == arrives)
    }

    @Test func aCancelledRangeDoesNotBlockTheNextChain() {
        var schedule = TrustedImport()
        let segment = TrustedChain.Segment(top: BlockID(number: 5, hash: .zero), low: 1, next: .zero, isJoined: true)
        for _ in 0..<2 {
            schedule.start()
            let range = schedule.begin(segment, below: .max, now: Instant(unixSeconds: 1))
            #expect(range != nil)
            schedule.stop(hasCancelled: true)
        }
    }
}
