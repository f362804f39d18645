import Starling
import Testing

@testable import key_value

/// Nodes that share keys and values, in the simulator.
@Suite("Examples/KeyValue", .timeLimit(.minutes(1)))
struct SharedStoreTests {
    private let simulation = Simulation(seed: 1)

    /// Sends a peer one entry more than it may.
    private struct Flood: Capability {
        typealias Message = Entry
        static let name = SharedStore.name

        mutating func peerJoined(_ peer: Peer, _ node: inout CapabilityContext<Self>) {
            let entry = Entry(key: "colour", value: "red", version: 1, signedBy: DevAccounts.nodeKey(9))
            for _ in 0...SharedStore.maxEntries { node.send(entry, to: peer) }
        }

        mutating func received(_ entry: Entry, from peer: Peer, _ node: inout CapabilityContext<Self>) {}
    }

    /// Adds a node that connects to some of the others.
    @discardableResult
    private func add(connectedTo others: [SimulatedNode] = [], isFlooding: Bool = false) throws -> SimulatedNode {
        let index = simulation.nodes.count
        let key = DevAccounts.nodeKey(index)
        var node = NodeConfiguration(
            key: key, clientID: "node\(index)", advertisedIP: .v4(0x0a00_0001 + UInt32(index)), udpPort: 30303,
            tcpPort: 30303)
        node.discoveryEnabled = false
        node.staticPeers = others.map { other in
            let (key, ip) = (other.configuration.key.publicKey, other.endpoint.ip)
            return .contact(NodeContact(publicKey: key, ip: ip, udpPort: 30303, tcpPort: 30303))
        }
        let host: any HostConfiguration =
            isFlooding ? CapabilityConfiguration(Flood()) : CapabilityConfiguration(SharedStore(key: key))
        return try simulation.add(node, hosts: [host])
    }

    /// What a node shows after a line was typed.
    private func type(_ line: String, at node: SimulatedNode) -> String? {
        simulation.handle(.command(SharedStore.name, line), at: node)
        return node.events.last?.event(of: SharedStore.self)
    }

    /// What all nodes show as the value of a key.
    private func shown(_ key: String) -> Set<String?> { Set(simulation.nodes.map { type(key, at: $0) }) }

    private func line(_ key: String, _ value: String, by node: SimulatedNode) -> String {
        "\(key) = \(value), by \(node.configuration.key.publicKey.address)"
    }

    @Test("what one writes all have after a moment, and the last writer wins")
    func spreading() throws {
        for _ in 0..<4 { try add(connectedTo: simulation.nodes.suffix(1)) }
        simulation.run(for: .seconds(5))
        let (first, last) = (simulation.nodes[0], simulation.nodes[3])
        #expect(type("colour red", at: first) == line("colour", "red", by: first))
        simulation.run(for: .seconds(1))
        #expect(shown("colour") == [line("colour", "red", by: first)])
        _ = type("colour dark green", at: last)
        simulation.run(for: .seconds(1))
        #expect(shown("colour") == [line("colour", "dark green", by: last)])
        #expect(shown("size") == ["no such key; KEY VALUE sets one"])
    }

    @Test("who comes late gets what was written before, and brings what others lack")
    func lateNode() throws {
        let (first, second) = (try add(), try add())
        _ = type("colour red", at: first)
        _ = type("size 5", at: second)
        try add(connectedTo: [first, second])
        simulation.run(for: .seconds(5))
        #expect(shown("colour") == [line("colour", "red", by: first)])
        #expect(shown("size") == [line("size", "5", by: second)])
    }

    @Test("a changed entry isn't its writer's any more")
    func forgery() throws {
        let key = DevAccounts.nodeKey(0)
        let entry = Entry(key: "colour", value: "red", version: 1, signedBy: key)
        #expect(try Entry(rlp: entry.rlp).writer == key.publicKey.address)
        let place = try #require(entry.rlp.firstIndex(of: UInt8(ascii: "r")))
        // "colour" ends with the first r, so that the key and the value change.
        for index in [place, place + 2] {
            var forged = entry.rlp
            forged[index] += 1
            #expect((try? Entry(rlp: forged))?.writer != key.publicKey.address)
        }
    }

    @Test("a writer has a share of the keys")
    func bounds() throws {
        let node = try add()
        for index in 0..<SharedStore.maxPerWriter {
            #expect(type("key\(index) 1", at: node) == line("key\(index)", "1", by: node))
        }
        let refusal = "refused: too long, or no room"
        #expect(type("another 1", at: node) == refusal)
        #expect(type("key0 2", at: node) == line("key0", "2", by: node), "what is there can be changed")
        #expect(type("key0 " + String(repeating: "2", count: 200), at: node) == refusal)
    }

    @Test("a peer has a share of the work")
    func flood() throws {
        let first = try add()
        try add(connectedTo: [first], isFlooding: true)
        simulation.run(for: .seconds(5))
        let offences = first.events.compactMap { if case .offence(_, let offence) = $0 { offence } else { nil } }
        #expect(offences == [.spam])
    }

    @Test("nobody writes from the future, to win for ever")
    func future() throws {
        let (first, second) = (try add(), try add())
        simulation.setClockOffset(.seconds(3600), of: second)
        _ = type("colour red", at: second)
        try add(connectedTo: [first, second])
        simulation.run(for: .seconds(5))
        #expect(type("colour", at: first) == "no such key; KEY VALUE sets one")
    }
}
