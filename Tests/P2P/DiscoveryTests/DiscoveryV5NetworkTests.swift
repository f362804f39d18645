import StarlingDiscovery
import StarlingEthCrypto
import StarlingNodeRecord
import StarlingPrimitives
import StarlingSansIO
import Testing

/// Whole networks in virtual time, of nodes that speak discv5, and of nodes that speak different versions.
@Suite struct DiscoveryV5NetworkTests {
    /// Node 0 is the bootnode of all others.
    private static func network(_ versions: [DiscoveryVersions], seed: UInt64, loss: Double = 0) throws
        -> VirtualNetwork
    {
        var network = VirtualNetwork(seed: seed)
        network.loss = loss
        for (index, versions) in versions.enumerated() {
            try network.addNode(versions: versions, bootnodes: index == 0 ? [] : [network.contacts[0]])
        }
        return network
    }

    @Test(arguments: [1, 2, 3] as [UInt64])
    func fiveNodesAreCompleteWithinThreeSeconds(_ seed: UInt64) throws {
        var network = try Self.network([DiscoveryVersions](repeating: .v5, count: 5), seed: seed)
        network.run(for: .seconds(3))
        for index in 0..<5 {
            #expect(network.found[index].count == 4, "node \(index)")
            #expect(network.found[index].values.allSatisfy { $0.record != nil })
            #expect(network.nodes[index].counters.malformed == 0)
        }
    }

    @Test func twentyFourNodesFindTheirNetwork() throws {
        var network = try Self.network([DiscoveryVersions](repeating: .v5, count: 24), seed: 7)
        network.run(for: .seconds(4))
        for index in 0..<24 { #expect(network.found[index].count >= 20, "node \(index)") }
    }

    @Test func theSameSeedGivesTheSameTrace() throws {
        let traces = try (0..<2).map { _ in
            var network = try Self.network([DiscoveryVersions](repeating: .v5, count: 8), seed: 7)
            network.run(for: .seconds(4))
            return network.traceHash
        }
        #expect(traces[0] == traces[1])
    }

    @Test func lossOnlyDelays() throws {
        var network = try Self.network([DiscoveryVersions](repeating: .v5, count: 12), seed: 3, loss: 0.2)
        network.run(for: .seconds(30))
        for index in 0..<12 { #expect(network.found[index].count >= 10, "node \(index)") }
    }

    @Test func anIdleNetworkIsQuiet() throws {
        var network = try Self.network([DiscoveryVersions](repeating: .v5, count: 5), seed: 1)
        network.run(for: .seconds(120))
        let before = network.datagramCount
        network.run(for: .seconds(600))
        #expect(network.datagramCount - before < 5 * 600)
        #expect(network.nodes.allSatisfy { $0.liveContacts.count == 4 })
    }

    /// A restarted node has no sessions, and its peers still have theirs with it.
    @Test func aRestartedNodeIsBackWithinSeconds() throws {
        var network = try Self.network([DiscoveryVersions](repeating: .v5, count: 8), seed: 5)
        network.run(for: .seconds(10))
        try network.restart(2, bootnodes: [network.contacts[0]])
        network.run(for: .seconds(5))
        #expect(network.found[2].count == 7)
    }

    /// A crawl begins with one node, and asks each for some of those that it knows.
    @Test func aCrawlFindsAllNodesFromOne() throws {
        var network = try Self.network([DiscoveryVersions](repeating: .v5, count: 36), seed: 2)
        for index in network.nodes.indices { network.nodes[index].verifiesAll = false }
        network.run(for: .seconds(4))
        #expect(network.nodes.contains { $0.liveContacts.count < 35 }, "a bucket has 16 nodes")
        let own = Endpoint(ip: .loopback, port: 40_000)
        var survey = try NodeSurvey(
            key: Sample.key(999), version: .v5, udpPort: own.port, isCrawling: true, random: NodeRandom(seed: 1),
            now: network.now)
        survey.visit(network.contacts[0], now: network.now)
        var found: Set<NodeID> = []
        var effects = survey.takeEffects()
        while !effects.isEmpty {
            for effect in effects {
                if case .visited(let visit) = effect, visit.latency != nil { found.insert(visit.contact.id) }
                guard case .send(let bytes, let endpoint) = effect,
                    let index = network.contacts.firstIndex(where: { $0.udpEndpoint == endpoint })
                else { continue }
                network.nodes[index].receive(bytes[...], from: own, now: network.now)
                for case .send(let answer, own) in network.nodes[index].takeEffects() {
                    survey.receive(answer[...], from: endpoint, now: network.now)
                }
            }
            effects = survey.takeEffects()
        }
        #expect(found.count == 36)
    }

    /// Nodes that speak both versions know all; the others know those that speak their own, and hear of nobody else.
    @Test func twoVersionsInOneNetwork() throws {
        let versions: [DiscoveryVersions] = [.both, .v4, .v5, .both, .v4, .v5, .both, .v4, .v5]
        var network = try Self.network(versions, seed: 4)
        network.run(for: .seconds(10))
        for (index, own) in versions.enumerated() {
            let understood = versions.indices.filter { $0 != index && !versions[$0].intersection(own).isEmpty }
            #expect(Set(network.found[index].keys) == Set(understood.map { network.contacts[$0].id }), "node \(index)")
            #expect(network.nodes[index].counters.pingsFailed <= 2, "node \(index)")
        }
    }
}
