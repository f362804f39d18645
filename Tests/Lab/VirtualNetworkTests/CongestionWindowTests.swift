import StarlingFaults
import StarlingSansIO
import StarlingVirtualNetwork
import Testing

/// The times are those of Linux with cubic between two namespaces: 50 ms one way, 6.25 MB/s.
@Suite("TCP's window")
struct CongestionWindowTests {
    private static func milliseconds(_ count: Int, _ window: inout CongestionWindow, at second: UInt64) -> Double {
        let waited = window.wait(
            for: count, roundTrip: .milliseconds(100), bandwidth: 6_250_000, now: Instant(unixSeconds: second))
        return 50 + 1000 * (waited.inSeconds + Double(TCPModel.withHeaders(count)) / 6_250_000)
    }

    @Test(arguments: [(10_000, 52.0), (20_000, 152), (45_000, 253), (150_000, 361), (500_000, 568), (2_000_000, 839)])
    func aFirstWriteTakesAsLongAsInTheKernel(_ count: Int, _ measured: Double) {
        var window = CongestionWindow()
        #expect(abs(Self.milliseconds(count, &window, at: 1) / measured - 1) < 0.1)
    }

    @Test func theWindowStaysOpenUntilASilence() {
        var window = CongestionWindow()
        let first = Self.milliseconds(20_000, &window, at: 1)
        #expect(Self.milliseconds(20_000, &window, at: 1) < 60)
        #expect(Self.milliseconds(20_000, &window, at: 3) == first)
    }
}
