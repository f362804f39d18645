import StarlingTesting
import Testing

@Suite("Peer slots of an application, on public addresses")
struct PeerSlotTests {
    private let simulation = Simulation(seed: 1, crypto: .plain)

    /// All nodes are in one subnet.
    private func add(_ policy: PeerSlotPolicy = .application, maxPeers: Int = 12) throws -> SimulatedNode {
        var random = NodeRandom(seed: UInt64(simulation.nodes.count))
        var node = NodeConfiguration(
            key: .generate(using: &random), clientID: "",
            advertisedIP: .v4(0x2200_0001 + UInt32(simulation.nodes.count)),
            udpPort: 30303, tcpPort: 30303)
        node.discoveryEnabled = false
        node.maxPeers = maxPeers
        node.slotPolicy = policy
        return try simulation.add(node, hosts: [CapabilityConfiguration(MessageProtocol.tested)])
    }

    @Test(arguments: [PeerSlotPolicy.application, .publicNetwork])
    func aClientMayReturnAtOnce(policy: PeerSlotPolicy) throws {
        let (server, client) = (try add(policy), try add())
        try simulation.connect(client, to: server)
        simulation.crash(client)
        simulation.run(for: .seconds(1))
        try simulation.restart(client)
        let peer = try? simulation.connect(client, to: server, timeout: .seconds(2))
        #expect((peer != nil) == (policy == .application))
    }

    @Test(
        arguments: [
            { _ in }, { $0.maxPeersPerSubnet = 10 }, { $0.reservesOutboundSlots = true }, { $0.rotatesPeers = true },
        ] as [@Sendable (inout PeerSlotPolicy) -> Void])
    func idleClientsGetAndKeepEverySlot(change: @Sendable (inout PeerSlotPolicy) -> Void) throws {
        var policy = PeerSlotPolicy.application
        change(&policy)
        let server = try add(policy)
        let peers = try (0..<14).map { _ in try add() }.map {
            try? simulation.connect($0, to: server, timeout: .seconds(2))
        }
        simulation.run(for: .seconds(120))
        let served = peers.map { (try? $0?.request(Add(left: 1, right: 1))) == 2 }
        #expect((served == (0..<14).map { $0 < 12 }) == (policy == .application))
    }

    @Test func simultaneousDialsYieldAWorkingPeer() throws {
        for delay in stride(from: 0, to: 150, by: 3) {
            let (first, second) = (try add(), try add())
            simulation.handle(.addPeer(.contact(second.core.snapshot(now: simulation.now).contact)), at: first)
            simulation.run(for: .milliseconds(delay))
            #expect(try simulation.connect(second, to: first).request(Add(left: delay, right: 0)) == delay)
        }
    }

    @Test func anInvalidPolicyIsRefusedByName() {
        var policy = PeerSlotPolicy.application
        policy.inboundThrottle = .seconds(Int64.max)
        let error = #expect(throws: NodeError.self) { try add(policy) }
        #expect(error?.description.contains("inboundThrottle") == true)
    }
}
