import StarlingEthCrypto
import StarlingNodeCore
import StarlingNodeLists
import StarlingNodeRecord
import StarlingPrimitives
import StarlingSansIO
import StarlingSimulator
import Testing

/// Nodes that know each other by host name, with the simulation's table of names in place of a resolver.
@Suite("Host names in the simulator")
struct HostNameTests {
    private static func configuration(_ index: Int) -> NodeConfiguration {
        var random = NodeRandom(seed: UInt64(index), stream: 9)
        return NodeConfiguration(
            key: PrivateKey.generate(using: &random), clientID: "test/\(index)",
            advertisedIP: .v4(0x0a00_0001 + UInt32(index)), udpPort: 30303, tcpPort: 30303)
    }

    private static func named(_ host: String, _ index: Int) -> NodeReference {
        .named(EnodeURL(publicKey: configuration(index).key.publicKey, host: .name(host), tcpPort: 30303))
    }

    @Test func bootnodesAndStaticPeersAreFoundByName() throws {
        let simulation = Simulation(seed: 1)
        simulation.hostNames = ["first.example": [configurationIP(0)], "second.example": [configurationIP(1)]]
        try simulation.add(Self.configuration(0), hosts: [])
        var second = Self.configuration(1)
        second.bootnodes = [Self.named("first.example", 0)]
        try simulation.add(second, hosts: [])
        var third = Self.configuration(2)
        third.discoveryEnabled = false
        third.staticPeers = [Self.named("second.example", 1), Self.named("nobody.example", 7)]
        try simulation.add(third, hosts: [])
        simulation.run(for: .seconds(20))
        #expect(simulation.nodes.map(\.core.status.peerCount) == [1, 2, 1])
        let missing = simulation.nodes[2].events.compactMap { event in
            if case .nameNotFound(let why, _) = event { why } else { nil }
        }
        #expect(!missing.isEmpty && missing.allSatisfy { $0.contains("'nobody.example'") })
    }

    /// Nodes without bootnodes and discovery know nobody but by DNS.
    @Test(arguments: [true, false]) func nodesFindEachOtherByDNS(isLocal: Bool) throws {
        let simulation = Simulation(seed: 1)
        let key = Self.configuration(99).key
        let records = try (0..<5).map { index in
            var draft = NodeRecordDraft()
            draft.setAddress(configurationIP(index))
            draft.set(NodeRecord.Key.tcp, integer: 30303)
            return try draft.signed(seq: 1, by: Self.configuration(index).key)
        }
        let list = try NodeList(of: records, domain: "nodes.example", sequence: 1, signedBy: key)
        simulation.texts = list.texts.mapValues { [$0] }
        for index in records.indices {
            var configuration = Self.configuration(index)
            configuration.discoveryEnabled = false
            configuration.peerSources.localNetwork = isLocal
            configuration.peerSources.nodeLists = isLocal ? [] : [list.url]
            try simulation.add(configuration, hosts: [])
        }
        simulation.run(for: .seconds(20))
        #expect(simulation.nodes.map(\.core.status.peerCount) == [4, 4, 4, 4, 4])
    }

    private func configurationIP(_ index: Int) -> IPAddress { Self.configuration(index).advertisedIP }
}
