import StarlingDevP2P
import StarlingEthCrypto
import StarlingEthNode
import StarlingNodeCore
import StarlingNodeRecord
import StarlingPrimitives
import StarlingSansIO
import StarlingSimulator
import StarlingVirtualNetwork
import Testing

/// Publishes and counts messages on a topic of browser tabs.
private struct Chat: Capability {
    typealias Message = NoMessages
    typealias Command = [UInt8]

    static let name = CapabilityName("chat", version: 1)

    var sizes: [Int] = []

    mutating func started(_ node: inout CapabilityContext<Self>) { node.subscribe(to: Topic("browser/chat")) }

    mutating func topicMessage(_ message: TopicMessage, _ node: inout CapabilityContext<Self>) -> TopicVerdict {
        sizes.append(message.bytes.count)
        return .accept
    }

    mutating func commandReceived(_ bytes: [UInt8], _ node: inout CapabilityContext<Self>) {
        node.publish(bytes, on: Topic("browser/chat"))
    }
}

@Suite("Relaying the topics of browser tabs")
struct TopicRelayTests {
    private let network = Network(nodes: 3, signers: 1, isPublic: true)

    @Test func messagesAreForwardedUpToASizeAndARateWithoutOffences() throws {
        let simulation = Simulation(seed: 1, crypto: .plain)
        for index in 0..<3 {
            var node = try network.configuration(index).node
            (node.discoveryEnabled, node.bootnodes) = (false, [])
            if index == 0 {
                node.browsers = BrowserOptions()
            } else {
                node.staticPeers = [.contact(network.contact(0))]
            }
            try simulation.add(node, hosts: index == 0 ? [] : [CapabilityConfiguration(Chat())])
        }
        simulation.run(for: .seconds(10))
        func publish(_ bytes: [UInt8]) { simulation.handle(.command(Chat.name, bytes), at: simulation.nodes[1]) }
        var received: [Int] { simulation.nodes[2].core.host(CapabilityHost<Chat>.self)?.capability.sizes ?? [] }
        for size in [16 << 10, 16 << 10 + 1] { publish([UInt8](repeating: 1, count: size)) }
        simulation.run(for: .seconds(5))
        #expect(received == [16 << 10])
        // 400 a second for 10 s, of which a burst of 1,000 and 200 a second pass.
        for number in 0..<4_000 {
            publish(Array("\(number)".utf8))
            if number % 20 == 19 { simulation.run(for: .milliseconds(50)) }
        }
        simulation.run(for: .seconds(5))
        #expect((2_900...3_010).contains(received.count), "\(received.count)")
        #expect(simulation.nodes.allSatisfy { $0.offenceCount == 0 })
    }

    @Test func tabsMustLeaveRoomForNodesInTheTopicMeshes() throws {
        var node = try network.configuration(0, maxPeers: 50).node
        node.browsers = BrowserOptions(maxPeers: 451)
        let error = #expect(throws: NodeError.self) { try Simulation(seed: 1).add(node, hosts: []) }
        #expect(error?.description.hasPrefix("browsers.maxPeers is 451") == true)
    }

    @Test func theRelayCannotTakeOverTheTopicOfAConsensus() throws {
        var node = try network.configuration(0).node
        node.browsers = BrowserOptions(topics: [Topic("istanbul/votes")])
        let error = #expect(throws: NodeError.self) { try Simulation(seed: 1).add(node, hosts: []) }
        #expect(error?.description.hasPrefix("browsers.topics has istanbul/votes") == true)
    }
}
