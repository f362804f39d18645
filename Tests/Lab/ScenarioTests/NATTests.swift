import StarlingDevP2P
import StarlingDiscovery
import StarlingEthNode
import StarlingNAT
import StarlingNodeCore
import StarlingNodeRecord
import StarlingPrimitives
import StarlingSansIO
import StarlingSimulator
import StarlingStorage
import StarlingVirtualNetwork
import Testing

@Suite("Nodes behind NATs")
struct NATTests {
    private static let kinds: [NATKind] = [.fullCone, .addressRestricted, .portRestricted, .symmetric]

    private let network = Network(nodes: 8, signers: 1, isPublic: true)
    private let simulation = Simulation(seed: 4, discovery: .both)

    @discardableResult
    private func add(_ index: Int, behind kind: NATKind?, _ change: (inout NodeConfiguration) -> Void = { _ in }) throws
        -> SimulatedNode
    {
        var configuration = try network.configuration(index)
        configuration.node.reach = ReachOptions()
        configuration.node.addresses.learned = .all
        change(&configuration.node)
        let node = try simulation.add(configuration)
        simulation.setNAT(kind, of: node)
        simulation.handle(
            .reach(.addresses([kind == nil ? node.endpoint.ip : .v4(0x0a00_0002)], reachable: .v4)), at: node)
        return node
    }

    private func status(_ node: SimulatedNode) throws -> ReachStatus {
        try #require(node.core.snapshot(now: simulation.now).reach)
    }

    /// Two nodes that know a third one; the first wants the second as a peer.
    private func pair(_ first: NATKind, _ second: NATKind, relays: Bool) throws -> [SimulatedNode] {
        try add(0, behind: nil) { $0.reach?.relays = relays }
        let nodes = try zip([1, 2], [first, second]).map { index, kind in
            try add(index, behind: kind) {
                $0.discoveryEnabled = false
                $0.trustedPeers = [network.contact(1).publicKey]
            }
        }
        for node in nodes { simulation.handle(.addPeer(.contact(network.contact(0))), at: node) }
        simulation.run(for: .seconds(1))
        simulation.handle(.addPeer(.contact(network.contact(2))), at: nodes[0])
        simulation.run(for: .seconds(10))
        return nodes
    }

    @Test(arguments: kinds, kinds) func allPairsBecomePeers(first: NATKind, second: NATKind) throws {
        let nodes = try pair(first, second, relays: true)
        #expect(nodes.map(\.core.status.peerCount) == [2, 2])
        let needsRelay =
            [first, second].contains(.symmetric) && Set([first, second]).isSubset(of: [.symmetric, .portRestricted])
        #expect(
            Array(try status(nodes[0]).ways.values)
                == (needsRelay ? [.relay] : second == .fullCone ? [] : [.holePunching]))
    }

    @Test func withoutARelaySymmetricNATsStayApart() throws {
        #expect(try pair(.symmetric, .symmetric, relays: false).map(\.core.status.peerCount) == [1, 1])
    }

    @Test func aRelayedSessionLastsAndEndsWithItsRelay() throws {
        let nodes = try pair(.symmetric, .symmetric, relays: true)
        let ways = try status(nodes[1]).ways
        simulation.run(for: .seconds(120))
        #expect(try status(nodes[1]).ways == ways && nodes.allSatisfy { $0.chain.status.head.number > 55 })
        simulation.crash(simulation.nodes[0])
        simulation.run(for: .seconds(1))
        #expect(nodes.map(\.core.status.peerCount) == [0, 0])
    }

    @Test func nodesLearnThatTheyAreUnreachableAndMeetByThemselves() throws {
        // Otherwise their plain dials to each other open the holes.
        simulation.links.natMemory = .seconds(4)
        for index in 0..<3 { try add(index, behind: nil) }
        let first = try add(3, behind: .portRestricted)
        simulation.run(for: .seconds(20))
        let second = try add(4, behind: .portRestricted)
        #expect(simulation.run(until: { _ in second.core.status.peerCount == 4 }, limit: .seconds(30)))
        simulation.run(for: .seconds(2))
        #expect(try simulation.nodes.map { try status($0).isReachable } == [true, true, true, false, false])
        for (node, other) in [(first, second), (second, first)] {
            #expect(Array(try status(node).ways.values) == [.holePunching])
            #expect(node.core.peerStatuses.contains { $0.peer.id == other.core.status.record.id && $0.peer.isInbound })
            #expect(node.core.discoveryTable?[other.core.status.record.id]?.isLive == true)
        }
    }

    @Test func theRecordFollowsTheRouter() throws {
        let node = try add(0, behind: .portRestricted)
        let outer = Endpoint(ip: .v4(0x3000_0001), port: 4000)
        simulation.handle(.reach(.forwarded(Forwarding(.upnp, endpoint: outer, udpPort: 4001))), at: node)
        var record = node.core.status.record
        #expect(record.ip == outer.ip && record.tcp == 4000 && record.udp == 4001)
        simulation.handle(.reach(.notForwarded(.v4, "")), at: node)
        record = node.core.status.record
        #expect(record.ip == node.endpoint.ip && record.tcp == 30303)
    }
}
