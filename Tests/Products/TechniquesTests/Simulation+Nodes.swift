import StarlingChain
import StarlingTesting

extension NodeContact {
    /// The address of the simulated node with this index.
    init(index: Int, key: PrivateKey? = nil) {
        self.init(
            publicKey: (key ?? DevAccounts.nodeKey(index)).publicKey, ip: .v4(0x0a00_0001 + UInt32(index)),
            udpPort: 30303, tcpPort: 30303)
    }
}

extension Simulation {
    /// Adds a node without discovery, whose key is `DevAccounts.nodeKey` of its index unless one is given.
    @discardableResult
    func add(
        hosts: [any HostConfiguration], key: PrivateKey? = nil, store: any KeyValueStore = MemoryStore(),
        peers: [NodeContact] = [], trusting trusted: [PublicKey] = []
    ) throws -> SimulatedNode {
        var node = NodeConfiguration(
            key: key ?? DevAccounts.nodeKey(nodes.count), clientID: "node",
            advertisedIP: NodeContact(index: nodes.count).ip, udpPort: 30303, tcpPort: 30303)
        (node.discoveryEnabled, node.staticPeers, node.trustedPeers) = (false, peers.map { .contact($0) }, trusted)
        return try add(node, hosts: hosts, store: store)
    }

    var offences: [Offence] {
        nodes.flatMap(\.events).compactMap { if case .offence(_, let offence) = $0 { offence } else { nil } }
    }
}

extension SimulatedNode {
    func events<Source: EventSource>(of source: Source.Type) -> [Source.Event] {
        events.compactMap { $0.event(of: source) }
    }
}
