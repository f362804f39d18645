import StarlingTesting
import Testing

@Suite("Dialing by node ID", .serialized, .timeLimit(.minutes(3)))
struct DialByIDTests {
    @Test func aNodeIsFoundThroughABootnode() async throws {
        try await P2PNode.run("boot", settings: P2PSettings(host: "127.0.0.1", maxPeers: 0)) { boot in
            // The proof of work keeps the client from dialing the server, or accepting it, on its own.
            var settings = P2PSettings(host: "127.0.0.1", bootnodes: [try await NodeReference(boot.enode.description)])
            try await P2PNode.run(.tested, settings: settings) { server in
                settings.customize = { $0.node.minNodeIDWork = 64 }
                try await P2PNode.run("tested", settings: settings) { client in
                    let sum = try await client.connect(server.id.hex, timeout: .seconds(90)).request(
                        Add(left: 1, right: 1))
                    #expect(sum == 2)
                    let error = await #expect(throws: MessageError.self) {
                        try await client.connect(String(repeating: "ab", count: 32), timeout: .milliseconds(300))
                    }
                    #expect(error?.description.contains("discovery didn't find") == true)
                }
            }
        }
    }

    @Test(arguments: [DiscoveryVersions.v4, .v5])
    func aLookupFindsNodesOutsideTheTable(version: DiscoveryVersions) throws {
        let simulation = Simulation(seed: 1, crypto: .plain, discovery: version)
        var random = NodeRandom(seed: 1)
        for index in UInt32(0)..<56 {
            var configuration = NodeConfiguration(
                key: .generate(using: &random), clientID: "", advertisedIP: .v4(0x0a00_0001 + index), udpPort: 30303,
                tcpPort: 30303)
            configuration.maxPeers = 0
            configuration.bootnodes = simulation.nodes.prefix(1).map {
                .contact($0.core.snapshot(now: simulation.now).contact)
            }
            try simulation.add(configuration, hosts: [])
            simulation.run(for: .milliseconds(100))
        }
        simulation.run(for: .seconds(5))
        let seeker = simulation.nodes[1]
        func addresses(of node: SimulatedNode) -> [IPAddress] {
            seeker.core.knownContacts(of: node.configuration.key.publicKey.nodeID).map(\.ip)
        }
        let unknown = simulation.nodes.dropFirst(2).filter { addresses(of: $0).isEmpty }.prefix(4)
        #expect(!unknown.isEmpty)
        for node in unknown {
            simulation.handle(.findNode(node.configuration.key.publicKey.nodeID), at: seeker)
            #expect(simulation.run(until: { _ in addresses(of: node).contains(node.endpoint.ip) }, limit: .seconds(5)))
        }
    }
}
