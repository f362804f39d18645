import StarlingBlocks
import StarlingDevP2P
import StarlingDiscovery
import StarlingEthNode
import StarlingNodeCore
import StarlingNodeRecord
import StarlingPeerBook
import StarlingPrimitives
import StarlingSansIO
import StarlingSimulator
import StarlingStorage
import StarlingVirtualNetwork
import Testing

/// Publishes and receives large messages, which travel over `st.piece/1`.
private struct Snapshots: Capability {
    typealias Message = NoMessages
    typealias Command = [UInt8]

    static let name = CapabilityName("snapshots", version: 1)

    let publisher: NodeID
    var received = 0

    mutating func started(_ node: inout CapabilityContext<Self>) {
        node.subscribe(to: Topic("snapshots", publishers: [publisher]))
    }

    mutating func topicMessage(_ message: TopicMessage, _ node: inout CapabilityContext<Self>) -> TopicVerdict {
        received += 1
        return .accept
    }

    mutating func commandReceived(_ bytes: [UInt8], _ node: inout CapabilityContext<Self>) {
        node.publish(bytes, on: Topic("snapshots"))
    }
}

@Suite("Slow links")
struct SlowLinkTests {
    private let network = Network(nodes: 10, signers: 3, period: 30, isPublic: true)

    private func add(_ indices: Range<Int>, to simulation: Simulation, timeoutScale: Int) throws {
        for index in indices {
            var configuration = try network.configuration(index)
            configuration.node.timeoutScale = timeoutScale
            try simulation.add(configuration)
        }
    }

    /// Two nodes join late and sync. One-way delays of 1.5 s need no option.
    @Test(arguments: [(1.5, 1), (5, 15)], [DiscoveryVersions.v4, .v5])
    func nodesKeepOneChainAndNobodyIsPenalized(link: (delay: Double, scale: Int), discovery: DiscoveryVersions) throws {
        var links = LinkModel(minimumDelay: .seconds(link.delay), maximumDelay: .seconds(link.delay))
        links.jitter = .milliseconds(20)
        let simulation = Simulation(seed: 3, crypto: .plain, discovery: discovery, links: links)
        try add(0..<8, to: simulation, timeoutScale: link.scale)
        simulation.run(for: .seconds(600))
        try add(8..<10, to: simulation, timeoutScale: link.scale)
        for nonce in UInt64(0)..<20 {
            let transfer = TransactionTests.transfer(nonce, from: network.accounts[0], to: Address(), chainID: 4242)
            simulation.handle(.submit(transfer), at: simulation.nodes[7])
            simulation.run(for: .seconds(30))
        }
        simulation.run(for: .seconds(75))
        let settled = simulation.nodes[0].height - 1
        #expect(settled >= 35)
        #expect(try Set(simulation.nodes.map { try $0.canonicalHash(settled) }).count == 1)
        for node in simulation.nodes {
            #expect(node.peerIDs.count == 9 && node.chain.status.pendingCount == 0, "node \(node.index)")
            // Duplicate connections and peer rotation end sessions on any network.
            let losses = node.core.journal.countsByReason.map(\.reason).filter {
                $0.kind == .disconnected && !["already connected", "useless peer"].contains(where: $0.label.hasSuffix)
            }
            #expect(node.offenceCount == 0 && losses == [], "node \(node.index): \(losses)")
            #expect(!node.events.contains { if case .clockDiffers = $0 { true } else { false } })
        }
    }

    /// Only one node has the slow link, so the others measure short round trips.
    @Test(arguments: [DiscoveryVersions.v4, .v5]) func oneDistantNodeJoinsAFastNetwork(discovery: DiscoveryVersions)
        throws
    {
        let simulation = Simulation(seed: 3, crypto: .plain, discovery: discovery, links: LinkModel())
        try add(0..<8, to: simulation, timeoutScale: 1)
        simulation.run(for: .seconds(120))
        // The distances that were already drawn stay.
        simulation.links.distance = .uniform(.milliseconds(1500), .milliseconds(1500))
        try add(8..<9, to: simulation, timeoutScale: 1)
        simulation.run(for: .seconds(135))
        let (near, far) = (simulation.nodes[0], simulation.nodes[8])
        #expect(near.core.peerStatuses.count { $0.peer.timeout(.seconds(1)) > .seconds(1) } == 1)
        #expect(far.peerIDs.count == 8 && far.height == near.height)
        #expect(simulation.nodes.allSatisfy { $0.offenceCount == 0 })
    }

    /// The message is too large for `topics/2`, so nothing replaces a transfer that expires.
    @Test func aLargeMessageCrossesSeveralSlowLinks() throws {
        let network = Network(nodes: 24, signers: 1, period: 600, isPublic: true)
        let links = LinkModel(minimumDelay: .seconds(5), maximumDelay: .seconds(5))
        let simulation = Simulation(seed: 3, crypto: .plain, links: links)
        for index in 0..<24 {
            var node = try network.configuration(index, maxPeers: 6).node
            node.timeoutScale = 15
            try simulation.add(node, hosts: [CapabilityConfiguration(Snapshots(publisher: network.contact(0).id))])
        }
        simulation.run(for: .seconds(900))
        simulation.handle(.command(Snapshots.name, [UInt8](repeating: 1, count: 2 << 20)), at: simulation.nodes[0])
        simulation.run(for: .seconds(300))
        let received = simulation.nodes.map { $0.core.host(CapabilityHost<Snapshots>.self)?.capability.received }
        #expect(received == [0] + Array(repeating: 1, count: 23))
        #expect(simulation.nodes.allSatisfy { $0.offenceCount == 0 })
    }

    @Test func anInvalidScaleIsRefusedByName() {
        let error = #expect(throws: NodeError.self) { try add(0..<1, to: Simulation(seed: 1), timeoutScale: 0) }
        #expect(error?.description == "timeoutScale is 0; it must be 1 to 30")
    }
}
