import StarlingPrimitives
import Testing

@testable import StarlingDiscovery

@Suite("Timeouts from measured round trips")
struct ResponseTimesTests {
    private var times = ResponseTimes()
    private var timeout: Duration { times.timeout(.milliseconds(500)) }

    private mutating func add(_ roundTrip: Duration, of nodes: Range<UInt32>) {
        for node in nodes { times.add(roundTrip, of: .v4(0x2200_0001 + node << 8)) }
    }

    @Test mutating func onlyAMajorityOfNodesRaisesTheTimeout() {
        add(.milliseconds(100), of: 0..<8)
        for _ in 0..<20 { add(.seconds(3), of: 8..<15) }
        #expect(timeout == .milliseconds(500))
        add(.seconds(3), of: 15..<16)
        #expect(timeout == .milliseconds(4500))
        add(.milliseconds(100), of: 0..<8)
        #expect(timeout == .milliseconds(500))
    }

    @Test mutating func aSubnetCountsOnce() {
        add(.milliseconds(100), of: 0..<2)
        for host in UInt32(1)...20 { times.add(.seconds(3), of: .v4(0x2300_0000 + host)) }
        #expect(timeout == .milliseconds(500))
    }

    @Test mutating func measurementsAreLimited() {
        add(.seconds(5), of: 0..<15)
        #expect(timeout == .milliseconds(500))
        times.scale = 2
        #expect(timeout == .seconds(1))
        add(.seconds(5), of: 0..<15)
        #expect(timeout == .milliseconds(7500))
    }
}
