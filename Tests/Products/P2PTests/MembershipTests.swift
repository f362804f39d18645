import StarlingTesting
import Testing

@testable import StarlingP2P

@Suite("Applications that join through one URL, with default settings")
struct MembershipTests {
    private let simulation = Simulation(seed: 1, crypto: .plain)

    private func add() throws -> SimulatedNode {
        var random = NodeRandom(seed: UInt64(simulation.nodes.count))
        var node = try P2PSettings(host: "127.0.0.1").configuration(key: .generate(using: &random), clientID: "").node
        node.advertisedIP = .v4(0x2200_0001 + UInt32(simulation.nodes.count) << 16)
        (node.udpPort, node.tcpPort) = (30303, 30303)
        return try simulation.add(node, hosts: [CapabilityConfiguration(MessageProtocol.tested)])
    }

    /// Sends the commands of `P2PNode.connect`, and returns whether the first node had a slot.
    private func join(_ node: SimulatedNode) -> Bool {
        let id = simulation.nodes[0].configuration.key.publicKey.nodeID
        let peer = try? simulation.connect(node, to: simulation.nodes[0], timeout: .seconds(1))
        simulation.handle(.seedDiscovery(id), at: node)
        if peer == nil { simulation.handle(.removePeer(id), at: node) }
        return peer != nil
    }

    private var peerCounts: [Int] { simulation.nodes.map { $0.core.snapshot(now: simulation.now).peers.count } }

    @Test func clientsMeetOnlyForATopicAndADisconnectLasts() throws {
        let nodes = try (0..<4).map { _ in try add() }
        #expect(nodes.dropFirst().allSatisfy(join))
        simulation.run(for: .seconds(60))
        #expect(peerCounts == [3, 1, 1, 1])
        for node in nodes { _ = try simulation.subscribe(node, to: "lobby", of: Line.self) }
        simulation.run(for: .seconds(30))
        #expect(peerCounts == [3, 3, 3, 3])
        simulation.handle(.removePeer(nodes[0].configuration.key.publicKey.nodeID), at: nodes[1])
        simulation.run(for: .seconds(120))
        #expect(peerCounts == [2, 2, 3, 3])
    }

    @Test func twoHundredMembersGetATopicsMessages() throws {
        var topics: [SimulatedTopic<Line>] = []
        var refused = 0
        for index in 0..<200 {
            let node = try add()
            topics.append(try simulation.subscribe(node, to: "lobby", of: Line.self))
            if index > 0, !join(node) { refused += 1 }
        }
        simulation.run(for: .seconds(10))
        for sender in [0, 199] {
            try topics[sender].publish(Line(text: "\(sender)"))
            #expect(topics.count { (try? $0.receive(timeout: .seconds(3)).value.text) == "\(sender)" } == 199)
        }
        #expect(refused >= 149)
    }
}
