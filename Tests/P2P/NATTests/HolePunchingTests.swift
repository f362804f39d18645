import StarlingDevP2P
import StarlingEthCrypto
import StarlingNodeRecord
import StarlingPeerBook
import StarlingPrimitives
import StarlingSansIO
import Testing

@testable import StarlingNAT

@Suite("Introductions and hole punching")
struct HolePunchingTests {
    private let first = peer(1)
    private let second = peer(2)

    private func meet(_ number: Int, at ip: IPAddress? = nil, port: UInt16 = 40_000, relays: Bool = false)
        -> ReachMessage
    {
        let endpoint = Endpoint(ip: ip ?? address(number), port: port)
        return .meet(Introduction(key: key(number).publicKey, endpoint: endpoint, udpPort: port, relays: relays))
    }

    @Test func bothNodesLearnTheOthersObservedEndpoint() throws {
        var bench = try Bench(peers: [first, second])
        bench.receive(.wait(.named), from: second)
        let effects = bench.receive(.find(second.id), from: first)
        #expect(effects.messages(to: first) == [meet(2)] && effects.messages(to: second) == [meet(1)])
    }

    @Test func aPeerThatIsNotWaitingIsNeverIntroduced() throws {
        var bench = try Bench(peers: [first, second])
        #expect(bench.receive(.find(second.id), from: first).isEmpty)
        bench.receive(.wait(.named), from: second)
        #expect(bench.receive(.find(nil), from: first).isEmpty)
        bench.receive(.wait(.anybody), from: second)
        #expect(bench.receive(.find(nil), from: first).count == 2)
    }

    @Test func localAddressesAreNeverRevealed() throws {
        let local = peer(2, at: .v4(0x0a00_0002))
        var bench = try Bench(peers: [first, local])
        bench.receive(.wait(.anybody), from: local)
        #expect(bench.receive(.find(local.id), from: first).isEmpty)
    }

    @Test func introductionsToOnePeerAreRateLimited() throws {
        let requesters = (3...20).map { peer($0) }
        var bench = try Bench(peers: [second] + requesters)
        bench.receive(.wait(.named), from: second)
        #expect(requesters.flatMap { bench.receive(.find(second.id), from: $0) }.messages(to: second).count == 8)
    }

    @Test(arguments: [
        "127.0.0.1:40000", "192.168.1.1:40000", "169.254.169.254:40000", "224.0.0.1:40000", "34.9.0.1:22",
    ])
    func localAddressesAndPrivilegedPortsAreNeverPunched(target: String) throws {
        var bench = try Bench(peers: [first])
        let endpoint = try #require(Endpoint(target))
        let effects = bench.receive(meet(9, at: endpoint.ip, port: endpoint.port), from: first) + bench.wait(10)
        #expect(effects.isEmpty)
    }

    @Test func aVictimGetsThreePunchesAndThenTwoAMinute() throws {
        let liars = (1...20).map { peer($0) }
        var bench = try Bench(peers: liars)
        var effects: [ReachEffect] = []
        for second in 0..<61 {
            for (index, liar) in liars.enumerated() {
                effects += bench.receive(meet(100 + 20 * second + index, at: address(99)), from: liar)
            }
            effects += bench.wait(1)
        }
        #expect((3...5).contains(effects.orders.count))
    }

    @Test func punchesAreRateLimitedPerIntroducer() throws {
        var bench = try Bench(peers: [first, second])
        #expect((10...40).flatMap { bench.receive(meet($0), from: first) }.orders.count == 8)
        #expect(bench.receive(meet(50), from: second).orders.count == 1)
    }

    @Test func withoutDiscoveryOnlyIntroductionsToConfiguredNodesAreAccepted() throws {
        var bench = try Bench(isDiscovering: false, peers: [first])
        bench.book.addTrusted(peer(8).id, now: start)
        #expect(bench.receive(meet(9), from: first).isEmpty)
        #expect(
            bench.receive(.opened(circuit: 1, key(9).publicKey), from: first).messages(to: first) == [
                .close(circuit: 1)
            ])
        #expect(bench.receive(meet(8), from: first).orders == [.punch(peer(8).endpoint, key(8).publicKey)])
    }

    @Test func aReachableNodeStopsWaiting() throws {
        var bench = try Bench(peers: [first])
        _ = bench.reach.accepted(from: second.endpoint, bench.node, now: start)
        #expect(bench.wait(2).messages(to: first) == [.wait(.nobody)])
        #expect(bench.receive(meet(9), from: first).isEmpty)
    }

    @Test func aRelayIsUsedOnlyAfterHolePunchingFails() throws {
        var bench = try Bench(peers: [first])
        #expect((bench.receive(meet(9, relays: true), from: first) + bench.wait(3)).messages(to: first).isEmpty)
        #expect(bench.wait(1).messages(to: first) == [.open(peer(9).id)])
    }
}
