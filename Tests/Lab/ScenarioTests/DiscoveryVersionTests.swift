import StarlingDevP2P
import StarlingDiscovery
import StarlingEthCrypto
import StarlingEthNode
import StarlingKeyValue
import StarlingNodeCore
import StarlingNodeRecord
import StarlingPeerBook
import StarlingPrimitives
import StarlingRLP
import StarlingSansIO
import StarlingSimulator
import StarlingVirtualNetwork
import Testing

/// Asks each node that it finds for an echo, over discv5.
private struct Echo: Capability {
    struct Message: CapabilityMessage {
        static let reservedIDs: UInt8 = 1
        let id: UInt8 = 0

        init(id: UInt8, payload: ArraySlice<UInt8>) throws(WireError) {}
        func encode(into writer: inout RLPWriter) {}
    }

    typealias Event = [UInt8]

    static let name = CapabilityName("echo", version: 1)
    static let talkProtocols = ["echo"]

    mutating func received(_ message: Message, from peer: Peer, _ node: inout CapabilityContext<Self>) {}

    mutating func nodeFound(_ contact: NodeContact, _ node: inout CapabilityContext<Self>) {
        node.talk("echo", [1, 2, 3], to: contact, ticket: 4)
        node.talk("unknown", [1, 2, 3], to: contact, ticket: 5)
    }

    mutating func talkRequested(_ request: TalkRequest, _ node: inout CapabilityContext<Self>) -> [UInt8] {
        request.message.reversed()
    }

    mutating func talkEnded(ticket: UInt64, _ response: [UInt8]?, _ node: inout CapabilityContext<Self>) {
        node.emit([UInt8(ticket)] + (response ?? [0xff]))
    }
}

@Suite("Whole nodes that speak discv5")
struct DiscoveryVersionTests {
    /// Every node has two bootnodes, one of which is dead; there is no discv4.
    @Test func sixteenNodesWithADeadBootnodeEach() throws {
        let network = Network(nodes: 17, signers: 1)
        let simulation = Simulation(seed: 5, discovery: .v5, links: LinkModel(regions: .world))
        for index in 0..<16 {
            var configuration = try network.configuration(index)
            configuration.node.bootnodes = [network.contact(16), network.contact(index == 0 ? 1 : 0)].map {
                .contact($0)
            }
            try simulation.add(configuration)
        }
        simulation.run(for: .seconds(10))
        let counts = simulation.nodes.map(\.core.status.peerCount)
        #expect(counts.allSatisfy { $0 >= 8 }, "\(counts)")
        #expect(
            simulation.nodes[3].core.snapshot(now: simulation.now).sources.contains {
                $0.kind == .discv5 && $0.known > 7
            })
    }

    /// With signatures and without them, each datagram goes to the protocol that it belongs to.
    @Test(arguments: [Simulation.Crypto.real, .plain])
    func bothVersions(_ crypto: Simulation.Crypto) throws {
        let network = Network(nodes: 6, signers: 1)
        let simulation = Simulation(seed: 6, crypto: crypto, discovery: .both)
        for index in 0..<6 { try simulation.add(try network.configuration(index)) }
        simulation.run(for: .seconds(8))
        #expect(simulation.nodes.map(\.core.status.peerCount) == [5, 5, 5, 5, 5, 5])
        for node in simulation.nodes {
            let entries = try #require(node.core.discoveryTable).entries
            #expect(entries.allSatisfy { $0.liveVersions == .both })
        }
    }

    @Test func capabilitiesTalkWithNodesThatAreNoPeers() throws {
        let simulation = Simulation(seed: 7, discovery: .v5)
        var random = NodeRandom(seed: 70)
        var first: NodeContact?
        for index in 0..<2 as Range<UInt32> {
            var node = NodeConfiguration(
                key: .generate(using: &random), clientID: "echo", advertisedIP: .v4(0x0a00_0001 + index),
                udpPort: 30303, tcpPort: 30303)
            node.maxPeers = 0
            node.bootnodes = first.map { [.contact($0)] } ?? []
            first = NodeContact(
                publicKey: node.key.publicKey, ip: node.advertisedIP, udpPort: 30303, tcpPort: 30303)
            try simulation.add(node, hosts: [CapabilityConfiguration(Echo())])
        }
        simulation.run(for: .seconds(3))
        for node in simulation.nodes {
            let events = node.events.compactMap { $0.event(of: Echo.self) }
            #expect(events.contains([4, 3, 2, 1]) && events.contains([5]), "\(events)")
        }
    }
}
