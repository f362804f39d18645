import StarlingEthCrypto
import StarlingNodeRecord
import StarlingPrimitives
import StarlingSansIO
import Testing

@testable import StarlingDiscovery

@Suite struct CandidateSampleTests {
    private static let keys = (0..<60).map { Sample.key($0).publicKey }

    private static func entry(_ number: Int, group: UInt32) -> CandidateSample.Entry {
        let ip = IPAddress.v4((34 << 8 + group) << 16 | UInt32(number) << 8 | 1)
        return .init(contact: NodeContact(publicKey: keys[number], ip: ip, udpPort: 1, tcpPort: 1), version: .v4)
    }

    /// The share of an attacker in the first draw, over many seeds. The attacker's nodes come first and ping repeatedly.
    private func attackerShare(nodes: Int, groups: UInt32, honest: Int) -> Double {
        let hostile = (0..<nodes).map { Self.entry($0, group: UInt32($0) % groups) }
        let others = (nodes..<nodes + honest).map { Self.entry($0, group: UInt32(100 + $0)) }
        let ids = Set(hostile.map(\.contact.id))
        let wins = (0..<600).count { seed in
            var (sample, random) = (CandidateSample(), NodeRandom(seed: UInt64(seed)))
            for entry in hostile + hostile + hostile { sample.add(entry, isVerified: true, random: &random) }
            for entry in others { sample.add(entry, isVerified: false, random: &random) }
            return sample.draw(now: Sample.start, random: &random).map { ids.contains($0.contact.id) } ?? true
        }
        return Double(wins) / 600
    }

    @Test func anAttackerGetsOnlyItsShareOfTheNetworkGroups() {
        #expect(abs(attackerShare(nodes: 10, groups: 10, honest: 30) - 0.25) < 0.06)
        #expect(abs(attackerShare(nodes: 40, groups: 2, honest: 18) - 0.1) < 0.04)
    }

    @Test func drawsFollowTheDemand() {
        var (sample, random, now) = (CandidateSample(), NodeRandom(seed: 1), Sample.start)
        for number in 0..<60 { sample.add(Self.entry(number, group: 1), isVerified: false, random: &random) }
        var rounds: [(count: Int, pause: Duration)] = []
        for demand in [100, 3, 0] {
            sample.demand = demand
            var count = 0
            while sample.draw(now: now, random: &random) != nil { count += 1 }
            let next = sample.deadline ?? now
            rounds.append((count, next - now))
            now = next
        }
        #expect(rounds.map(\.count) == [12, 3, 1])
        #expect(rounds.map(\.pause) == [.milliseconds(500), .milliseconds(500), .seconds(2)])
    }

    @Test(arguments: [0, 12], [50, 100]) func onlyDemandInALargeNetworkStartsLookups(demand: Int, nodes: UInt64) {
        var (sample, random, now) = (CandidateSample(), NodeRandom(seed: 1), Sample.start)
        sample.demand = demand
        for number in 0..<nodes {
            let contact = NodeContact(publicKey: Sample.key(number).publicKey, ip: .loopback, udpPort: 1, tcpPort: 1)
            sample.add(.init(contact: contact, version: .v4), isVerified: false, random: &random)
        }
        while sample.draw(now: now, random: &random) != nil { now = now + .seconds(2) }
        // The second call follows a lookup that has found nothing new.
        let refills = [sample.beginRefill(), sample.beginRefill()]
        #expect(refills == [demand > 0 && nodes == 100, false])
    }

    @Test func aSatisfiedOwnerHearsOfFewNodesAndADemandingOneOfAll() throws {
        var network = VirtualNetwork(seed: 3)
        try network.addNode(bootnodes: [])
        for _ in 1..<20 { try network.addNode(bootnodes: [network.contacts[0]]) }
        network.nodes[19].sample = CandidateSample()
        network.nodes[19].sample?.demand = 0
        network.run(for: .seconds(3))
        #expect((1...2).contains(network.found[19].count))
        network.nodes[19].sample?.demand = 12
        network.run(for: .seconds(4))
        #expect(network.found[19].count == 19)
        #expect(network.found[19].values.allSatisfy { $0.record != nil })
    }
}
