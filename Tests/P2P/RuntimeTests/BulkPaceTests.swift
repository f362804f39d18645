import StarlingSansIO
import Testing

@testable import StarlingRuntime

@Suite("The pace of bulk data")
struct BulkPaceTests {
    /// A sender that would fill a router's buffer of one second.
    private struct Path {
        let capacity: Double
        var base = 0.01
        /// The queueing delay that other traffic causes, in seconds.
        var foreignDelay = 0.0
        var pace = BulkPace()
        var now = Instant(unixSeconds: 1_000)
        private var queued = 0.0
        private var delivered = 0.0

        init(capacity: Double, base: Double = 0.01) {
            self.capacity = capacity
            self.base = base
        }

        /// Returns the share of the link that was used, and the longest queueing delay of its own.
        mutating func run(seconds: Int) -> (use: Double, delay: Double) {
            let before = delivered
            var longest = 0.0
            for _ in 0..<seconds * 10 {
                let offered = queued + min(pace.rate ?? .infinity, 1.25 * capacity) / 10
                let sent = min(offered, capacity / 10)
                queued = min(offered - sent, capacity)
                delivered += sent
                now = now + BulkPace.period
                longest = max(longest, queued / capacity)
                let roundTrip = base + foreignDelay + queued / capacity
                let sample = BulkPace.Sample(
                    roundTrip: .seconds(roundTrip), acknowledgedBytes: UInt64(delivered),
                    segmentsInFlight: Int(sent * 10 * roundTrip / 1_448), isBacklogged: true)
                pace.update(sample, now: now)
            }
            return ((delivered - before) / capacity / Double(seconds), longest)
        }
    }

    @Test(arguments: [250e3, 2e6, 100e6], [0.001, 0.02, 0.08])
    func theLinkIsUsedWithAShortQueue(capacity: Double, base: Double) {
        var path = Path(capacity: capacity, base: base)
        _ = path.run(seconds: 3)
        let (use, delay) = path.run(seconds: 30)
        #expect(use > 0.85)
        #expect(delay < 0.1 + base)
    }

    @Test func aQueueOfOtherTrafficLeavesAQuarterOfTheThroughput() {
        var path = Path(capacity: 2e6)
        _ = path.run(seconds: 3)
        path.foreignDelay = 0.5
        #expect(path.run(seconds: 30).use > 0.24)
        path.foreignDelay = 0
        _ = path.run(seconds: 3)
        #expect(path.run(seconds: 10).use > 0.85)
    }

    @Test func slowStartIsNotLimited() {
        var pace = BulkPace()
        for turn in 0..<10 {
            let sample = BulkPace.Sample(
                roundTrip: .milliseconds(turn == 0 ? 50 : 200), acknowledgedBytes: 15_000 << turn,
                segmentsInFlight: 10 << turn, isBacklogged: true)
            pace.update(sample, now: Instant(unixSeconds: 1_000) + .milliseconds(200 * turn))
        }
        #expect(pace.isActive && pace.rate == nil)
    }

    @Test func burstsThatAreTooShortToMeasureDoNotKeepALimit() {
        var path = Path(capacity: 2e6)
        _ = path.run(seconds: 3)
        #expect(path.pace.rate != nil)
        for turn in 1...12 {
            let sample = BulkPace.Sample(
                roundTrip: .milliseconds(10), acknowledgedBytes: 0, segmentsInFlight: 0, isBacklogged: turn % 2 == 0)
            path.pace.update(sample, now: path.now + .milliseconds(500 * turn))
        }
        #expect(path.pace.rate == nil)
    }

    @Test func theLimitEndsAfterTheBacklog() {
        var path = Path(capacity: 2e6)
        _ = path.run(seconds: 3)
        let idle = BulkPace.Sample(roundTrip: .zero, acknowledgedBytes: 0, segmentsInFlight: 0, isBacklogged: false)
        path.pace.update(idle, now: path.now + .seconds(4))
        #expect(path.pace.rate != nil && path.pace.isActive)
        path.pace.update(idle, now: path.now + .seconds(5))
        #expect(path.pace.rate == nil && !path.pace.isActive)
    }
}
