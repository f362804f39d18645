import StarlingSansIO
import Testing

@testable import StarlingDevP2P

@Suite("The model of the node's link") struct DownlinkTests {
    private var link = Downlink()
    private var now = Fixture.start
    private let asked = ConnectionID(rawValue: 1)

    /// Lets peers send parts of large messages, each at its rate in bytes per second.
    private mutating func carry(_ rates: [UInt64: Int], seconds: Int) {
        for _ in 0..<10 * seconds {
            now = now + .milliseconds(100)
            for (peer, rate) in rates.sorted(by: <) {
                let arrival = Arrival(bytes: rate / 10, duration: .milliseconds(100), isPartial: true)
                link.record(arrival, from: ConnectionID(rawValue: peer), now: now)
            }
        }
    }

    /// The seconds until a request for a megabyte is late, up to 30.
    private mutating func secondsUntilLate(_ rates: [UInt64: Int]) -> Int? {
        let response = link.expect(bytes: 1 << 20, from: asked, ahead: 0, now: now)
        return (1...30).first { _ in
            carry(rates, seconds: 1)
            return link.lateTime(of: response, patience: .milliseconds(500), now: now) <= now
        }
    }

    @Test mutating func anAnnouncedSizeBuysNoTime() { #expect(secondsUntilLate([:]) == 1) }

    @Test mutating func aFairShareOfAFullLinkIsNeverLate() {
        #expect(secondsUntilLate([1: 8_000, 2: 8_000, 3: 8_000, 4: 8_000]) == nil)
    }

    @Test mutating func otherPeersTrafficExcusesASilentPeerOnlyBriefly() {
        #expect(secondsUntilLate([2: 125_000]) == 2)
    }

    @Test mutating func aTrickleIsLateOnALinkThatHasCarriedMore() {
        carry([2: 1_000_000], seconds: 1)
        now = now + .seconds(60)
        #expect(secondsUntilLate([1: 50_000]) == 1)
    }

    @Test mutating func theCapacityFallsOnlyIfSeveralPeersAreSlow() {
        carry([1: 1_000_000], seconds: 1)
        carry([1: 50_000], seconds: 10)
        #expect(link.capacity == 1_000_000)
        carry([1: 50_000, 2: 50_000], seconds: 10)
        #expect(link.capacity == 100_000 && link.isContended(now: now))
    }

    @Test func bothEndsMeasureTheRoundTripOfTheHandshake() {
        var pair = ConnectionPair()
        var measured: [Duration?] = []
        for step in 1...3 {
            let now = Fixture.start + .milliseconds(30 * step)
            if step == 2 {
                pair.initiator.receive(pair.recipient.takeBytes()[...], now: now)
                measured.append(pair.initiator.takeArrival()?.roundTrip)
            } else {
                pair.recipient.receive(pair.initiator.takeBytes()[...], now: now)
                measured.append(pair.recipient.takeArrival()?.roundTrip)
            }
        }
        #expect(measured == [nil, .milliseconds(60), .milliseconds(60)])
    }
}
