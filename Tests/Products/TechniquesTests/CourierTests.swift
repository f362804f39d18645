import StarlingChain
import StarlingTesting
import Testing

@testable import starling_courier

@Suite("Examples/StoreAndForward", .timeLimit(.minutes(2)))
struct CourierTests {
    private let simulation = Simulation(seed: 1, crypto: .plain)

    private func add(_ count: Int) throws -> [SimulatedNode] {
        try (0..<count).map { try simulation.add(hosts: [CapabilityConfiguration(Courier(number: UInt64($0)))]) }
    }

    private func send(_ transaction: [UInt8], at node: SimulatedNode) {
        simulation.handle(.command(Courier.name, transaction), at: node)
    }

    private func bundles(at node: SimulatedNode) -> [TransactionBundle] {
        node.core.host(CapabilityHost<Courier>.self)?.capability.entries.values.map(\.bundle) ?? []
    }

    /// Connects each pair for five seconds, then lets a minute pass.
    private func meet(_ pairs: [(Int, Int)]) {
        for (a, b) in pairs { simulation.handle(.addPeer(.contact(NodeContact(index: b))), at: simulation.nodes[a]) }
        simulation.run(for: .seconds(5))
        for (a, b) in pairs { simulation.handle(.removePeer(NodeContact(index: b).id), at: simulation.nodes[a]) }
        simulation.run(for: .seconds(60))
    }

    @Test func fiftyNodesDeliverWhatTheirContactsAllowAcrossPowerCuts() throws {
        let nodes = try add(50)
        var random = NodeRandom(seed: 1)
        // The transactions that lossless flooding would deliver to each node.
        var allowed = [Set<[UInt8]>](repeating: [], count: nodes.count)
        for round in 0..<50 {
            let order = nodes.indices.shuffled(using: &random)
            for index in order.suffix(2) {
                let transaction = random.bytes(round.isMultiple(of: 20) ? 4_000 : 150)
                send(transaction, at: nodes[index])
                allowed[index].insert(transaction)
            }
            let pairs = (0..<5).map { (order[2 * $0], order[2 * $0 + 1]) }
            meet(pairs)
            for (a, b) in pairs {
                (allowed[a], allowed[b]) = (allowed[a].union(allowed[b]), allowed[a].union(allowed[b]))
            }
            for index in order.prefix(3) {
                simulation.cutPower(of: nodes[index])
                try simulation.restart(nodes[index])
            }
            simulation.run(for: .seconds(1))
        }
        let stored = nodes.map { Set(bundles(at: $0).map(\.payload)) }
        let (delivered, possible) = (stored.map(\.count).reduce(0, +), allowed.map(\.count).reduce(0, +))
        print("store and forward: \(delivered) of \(possible) possible copies")
        #expect(zip(stored, allowed).allSatisfy { $0.isSubset(of: $1) }, "nodes met outside the contact plan")
        #expect(100 * delivered >= 99 * possible && possible > 1_000 && simulation.offences == [])
    }

    @Test func aFloodDisplacesOnlyItsCarriersBundles() throws {
        let nodes = try add(3)
        send([1], at: nodes[0])
        meet([(0, 1)])
        for index in 0..<100 { send([UInt8](repeating: UInt8(index), count: 16_384), at: nodes[2]) }
        send([2], at: nodes[1])
        for _ in 0..<40 { send([UInt8](repeating: 0, count: 10_000), at: nodes[1]) }
        meet([(2, 1)])
        let kept = bundles(at: nodes[1])
        #expect(kept.contains { $0.payload == [1] } && kept.contains { $0.payload == [2] })
        #expect((900_000...Courier.capacity).contains(kept.map(\.encoded.count).reduce(0, +)))
    }

    @Test func bundlesExpireAndAnOversizedOneIsRefused() throws {
        let node = try add(1)[0]
        send([1], at: node)
        send([UInt8](repeating: 0, count: 16_385), at: node)
        simulation.run(for: .seconds(23 * 3_600))
        #expect(bundles(at: node).map(\.payload) == [[1]])
        simulation.run(for: .seconds(2 * 3_600))
        let warnings = node.events(of: Courier.self).count { if case .warning = $0 { true } else { false } }
        #expect(bundles(at: node).isEmpty && warnings == 2)
    }

    @Test(arguments: [0, 23, 24, 255, 256, 65_536, 1 << 32, .max] as [UInt64])
    func aBundleDecodesOnlyIfItIsIntact(number: UInt64) {
        let payload = [UInt8](repeating: 0x5f, count: Int(number % 300))
        let bundle = TransactionBundle(
            node: number, created: number, sequence: number, lifetime: number, payload: payload)
        #expect(TransactionBundle(bundle.encoded)?.payload == payload)
        #expect(TransactionBundle(bundle.encoded + [0]) == nil)
        for index in bundle.encoded.indices.prefix(120) {
            var changed = bundle.encoded
            changed[index] ^= 1 << (index % 8)
            #expect(TransactionBundle(changed) == nil && TransactionBundle(Array(bundle.encoded[..<index])) == nil)
        }
    }
}
