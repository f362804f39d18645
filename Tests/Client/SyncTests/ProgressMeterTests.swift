import StarlingSansIO
import Testing

@testable import StarlingSync

@Suite("Progress and remaining time")
struct ProgressMeterTests {
    private func phase(_ samples: [(second: Int, done: UInt64)], total: UInt64 = 10_000) -> SyncPhase? {
        var meter = ProgressMeter()
        var now = Instant(unixSeconds: 0)
        for (second, done) in samples {
            now = Instant(unixSeconds: UInt64(second))
            meter.note((done, total), now: now)
        }
        return meter.phase(.headers, now: now)
    }

    @Test func noEstimateWithoutEnoughProgress() {
        #expect(phase([]) == nil)
        #expect(phase([(0, 0), (4, 4_000)])?.rate == nil, "four seconds are too short")
        #expect(phase([(0, 500), (30, 500)])?.remaining == nil, "no progress")
        #expect(phase([(0, 500), (10, 1_500), (12, 100), (14, 300)])?.rate == nil, "a different download has begun")
    }

    @Test func theRateCoversTheLastMinute() {
        // 100 a second at first, 10 a second since.
        var samples: [(second: Int, done: UInt64)] = []
        for step in 0...70 { samples.append((step * 2, UInt64(step < 40 ? step * 200 : 8_000 + (step - 40) * 20))) }
        let found = phase(samples)
        #expect(found?.rate.map { (9...13).contains($0) } == true, "\(found?.rate ?? 0)")
        #expect(phase([(0, 0), (10, 1_000)])?.remaining == .seconds(90))
    }

    @Test func words() {
        #expect(
            "\(SyncPhase(kind: .bodies, done: 1_200, total: 5_000, rate: 316.7))"
                == "bodies 1200 of 5000, 316/s, 12 s left")
        #expect("\(SyncPhase(kind: .accessLists, done: 1, total: 5))" == "access lists 1 of 5")
        #expect(SyncPhase.words(.seconds(600)) == "10 min" && SyncPhase.words(.seconds(100_000)) == "1 d 3 h")
    }

    @Test func requestsGrowAndShrinkWithLatency() {
        var size = RequestSize(16...512, first: 192)
        size.responded(192, of: 192, after: .milliseconds(300))
        #expect(size.count == 384)
        size.responded(384, of: 384, after: .seconds(2))
        #expect(size.count == 384, "a high-latency link")
        size.responded(384, of: 384, after: .seconds(4))
        #expect(size.count == 192)
        size.responded(70, of: 192, after: .milliseconds(10))
        #expect(size.count == 70, "the peer's own limit")
        size.responded(3, of: 3, after: .milliseconds(10))
        #expect(size.count == 70, "few were left")
        size.timedOut()
        #expect(size.count == 16)
        size = RequestSize(64...512, first: 128, minLatency: .milliseconds(50))
        size.responded(128, of: 128, after: .milliseconds(40))
        #expect(size.count == 128, "a low-latency link needs no larger requests")
        size.responded(128, of: 128, after: .milliseconds(60))
        #expect(size.count == 256)
    }
}
