import StarlingPrimitives
import StarlingSansIO
import Testing

@testable import StarlingNodeCore

@Suite("Clock skew estimation")
struct ClockEstimateTests {
    private let start = Instant(unixSeconds: 1_760_000_000)

    private func ip(_ subnet: UInt32, _ host: UInt32 = 1) -> IPAddress { .v4(0x0800_0000 + subnet << 8 + host) }

    @Test("the estimate is the median of each subnet's newest sample")
    func median() {
        var clocks = ClockEstimate()
        for host in 1...20 as ClosedRange<UInt32> {
            clocks.record(.seconds(500), from: ip(1, host), by: .peer, now: start)
        }
        clocks.record(.seconds(1), from: ip(2), by: .peer, now: start)
        clocks.record(.seconds(-1), from: ip(3), by: .peer, now: start)
        #expect(clocks.takeWarning(now: start) == nil)
        clocks.record(.seconds(20), from: ip(2), by: .peer, now: start)
        let warning = clocks.takeWarning(now: start)
        #expect(warning?.difference == .seconds(20) && warning?.subnets == 3)
        #expect(clocks.takeWarning(now: start + .seconds(299)) == nil)
        #expect(clocks.takeWarning(now: start + .seconds(300)) != nil)
    }

    @Test("with few subnets, a warning requires a persistent skew")
    func gracePeriod() {
        var clocks = ClockEstimate()
        clocks.record(.seconds(60), from: ip(1), by: .peer, now: start)
        #expect(clocks.takeWarning(now: start) == nil && clocks.takeWarning(now: start + .seconds(9)) == nil)
        #expect(clocks.takeWarning(now: start + .seconds(10)) == nil, "one sample may be a late block")
        clocks.record(.seconds(60), from: ip(1), by: .peer, now: start + .seconds(10))
        #expect(clocks.takeWarning(now: start + .seconds(10))?.difference == .seconds(60))
    }

    @Test func aTimelySampleDoesNotConfirmLateOnes() {
        var clocks = ClockEstimate()
        for subnet in [1, 2] as [UInt32] { clocks.record(.seconds(-45), from: ip(subnet), by: .peer, now: start) }
        clocks.record(.zero, from: ip(3), by: .peer, now: start + .seconds(15))
        #expect(clocks.takeWarning(now: start + .seconds(15)) == nil)
    }

    @Test("samples from peers override those from spoofable datagrams")
    func sources() {
        var clocks = ClockEstimate()
        for subnet in 1...9 as ClosedRange<UInt32> {
            clocks.record(.seconds(100), from: ip(subnet), by: .datagram, now: start)
        }
        #expect(clocks.takeWarning(now: start) != nil)
        clocks.clear()
        clocks.record(.zero, from: ip(1), by: .peer, now: start)
        for subnet in 1...9 as ClosedRange<UInt32> {
            clocks.record(.seconds(100), from: ip(subnet), by: .datagram, now: start)
        }
        #expect(clocks.takeWarning(now: start) == nil)
    }

    @Test("usual expirations imply no skew, and extreme ones don't overflow")
    func expirations() {
        func difference(_ seconds: Int64) -> Duration? {
            ClockEstimate.difference(expiration: UInt64(1_760_000_000 + seconds), unixTime: start)
        }
        #expect(difference(20) == .zero && difference(60) == .zero && difference(45) == .zero)
        #expect(difference(0) == .seconds(-20) && difference(-40) == .seconds(-60) && difference(90) == .seconds(30))
        #expect(ClockEstimate.difference(expiration: .max, unixTime: start) == nil)
        #expect(ClockEstimate.difference(expiration: 0, unixTime: start) == .seconds(-1_760_000_020))
    }
}
