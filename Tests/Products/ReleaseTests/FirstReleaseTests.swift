import EthCrypto
import NodeCore
import NodeNIO
import NodeRecord
import Primitives
import SansIO
import Simulator
import Storage
import Testing

/// Programs that were written for the first release: its examples, as they were, and what ran them.
@Suite("Programs for the first release")
struct FirstReleaseTests {
    @available(*, deprecated, message: "uses deprecated API on purpose")
    @Test("members of a toy consensus decide in the simulator")
    func simulation() throws {
        let simulation = Simulation(seed: 1)
        var random = NodeRandom(seed: 1)
        var first: NodeContact?
        for index in 0..<4 {
            let key = PrivateKey.generate(using: &random)
            var node = NodeConfiguration.bare(
                key: key, clientID: "toy/\(index)", advertisedIP: .v4(0x0a00_0001 + UInt32(index)), port: 30303)
            node.bootnodes = first.map { [$0] } ?? []
            first =
                first ?? NodeContact(publicKey: key.publicKey, ip: node.advertisedIP, udpPort: 30303, tcpPort: 30303)
            let me = key.publicKey.nodeID
            try simulation.add(node) { $0.register(RoundRobin(me: me, size: 4, pace: .milliseconds(200))) }
        }
        simulation.run(for: .seconds(20))
        let decisions = simulation.nodes.map { node in node.events.compactMap(\.decision) }
        // Who misses a message waits for ever: the toy needs more than two thirds of its members.
        let longest = decisions.max { $0.count < $1.count } ?? []
        #expect(decisions.count { $0.count > 5 } >= 3, "\(decisions.map(\.count))")
        #expect(decisions.allSatisfy { longest.starts(with: $0) })
    }

    @available(*, deprecated, message: "uses deprecated API on purpose")
    @Test("messages of a topic go along a line of nodes")
    func topics() throws {
        #expect(
            try Rumours.simulate(nodes: 3) == [["the king has", "donkey's ears"], ["the king has", "donkey's ears"]])
    }

    @available(*, deprecated, message: "uses deprecated API on purpose")
    @Test("a node on sockets tells what it is", .timeLimit(.minutes(1)))
    func sockets() async throws {
        var random = SystemRandomNumberGenerator()
        let key = PrivateKey.generate(using: &random)
        var configuration = NodeServiceConfiguration(node: .bare(key: key, clientID: "toy", port: 0))
        configuration.bindHost = "127.0.0.1"
        let service = NodeService(configuration: configuration, store: MemoryStore())
        try await service.register(RoundRobin(me: key.publicKey.nodeID, size: 2, pace: .milliseconds(500)))
        try await service.start()
        #expect(try await service.enode?.publicKey == key.publicKey)
        #expect(try await service.peers.isEmpty)
        #expect(try await service.status.peerCount == 0)
        #expect(try await service.capabilities.contains { $0.name == RoundRobin.name })
        #expect(try await service.localRecord?.publicKey == key.publicKey)
        #expect(try await service.traffic.bytesSent == 0)
        #expect(try await service.upload.waitingBytes == 0)
        await service.stop()
    }
}

extension NodeEvent {
    /// What the toy consensus has decided, if this is about it.
    var decision: RoundRobin.Decision? {
        if case .capability(_, let event) = self { event as? RoundRobin.Decision } else { nil }
    }
}
