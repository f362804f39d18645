import Starling
import Testing

@testable import own_chain

/// Nodes that share the capability `Greeting`.
@Suite(.timeLimit(.minutes(1)))
struct GreetingTests {
    private func node(_ index: Int, at ip: IPAddress, port: UInt16) -> NodeConfiguration {
        var node = NodeConfiguration(
            key: DevAccounts.nodeKey(index), clientID: "node\(index)", advertisedIP: ip, udpPort: port, tcpPort: port)
        node.discoveryEnabled = false
        return node
    }

    @Test("two nodes on sockets greet each other")
    func sockets() async throws {
        var services: [NodeService] = []
        var greetings: [AsyncStream<String>] = []
        for index in 0..<2 {
            var configuration = NodeServiceConfiguration(node: node(index, at: .loopback, port: 0))
            configuration.bindHost = "127.0.0.1"
            let service = NodeService(configuration: configuration, store: MemoryStore())
            try await service.register(Greeting())
            greetings.append(service.events(of: Greeting.self))
            try await service.start()
            if let first = services.first { try await service.addPeer(first.snapshot.contact) }
            services.append(service)
        }
        for (index, heard) in greetings.enumerated() {
            for await greeting in heard {
                #expect(greeting == "node\(1 - index) says hello")
                break
            }
        }
        for service in services { await service.stop() }
    }

    @Test("four nodes in the simulator greet each other")
    func simulator() throws {
        let simulation = Simulation(seed: 1)
        var contacts: [NodeContact] = []
        for index in 0..<4 {
            var configuration = node(index, at: .v4(0x0a00_0001 + UInt32(index)), port: 30303)
            configuration.staticPeers = contacts.map { .contact($0) }
            contacts.append(
                NodeContact(
                    publicKey: configuration.key.publicKey, ip: configuration.advertisedIP, udpPort: 30303,
                    tcpPort: 30303))
            try simulation.add(configuration, hosts: [CapabilityConfiguration(Greeting())])
        }
        simulation.run(for: .seconds(10))
        for node in simulation.nodes { #expect(node.events.compactMap { $0.event(of: Greeting.self) }.count == 3) }
    }
}
