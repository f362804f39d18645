import StarlingSansIO
import Testing

@testable import StarlingTopics

@Suite("Batching of published messages") struct PublicationBurstTests {
    @Test func onlyABurstIsHeldUntilItsBatchIsFull() {
        let now = Instant(nanoseconds: 0)
        var burst = PublicationBurst(now: now)
        let held = (0..<130).filter { _ in burst.hold(1_024, now: now) == now + .milliseconds(5) }
        #expect(held == Array(64..<128) + [129])
    }
}
