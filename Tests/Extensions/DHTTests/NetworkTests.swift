import StarlingBencode
import StarlingDevP2P
import StarlingNodeCore
import StarlingPrimitives
import StarlingSansIO
import StarlingSimulator
import Testing

@testable import StarlingDHT

@Suite("DHT networks in the simulator")
struct NetworkTests {
    let network = DHTNetwork()
    let item = DHTItem(Bencode(["ih": Bencode("twenty bytes of hash")]))
    let key = Hash20(number: 1)

    private func run(seconds: Int) { network.simulation.run(for: .seconds(seconds)) }

    @Test func aLoneNodeServesAReadOnlyClient() throws {
        let seed = try network.add(via: [0])
        #expect(try network.perform(.put(item), at: seed) == .stored(nodes: 1))
        #expect(try network.perform(.provide(key, port: 7000), at: seed) == .stored(nodes: 1))
        let client = try network.add(via: [0], isReadOnly: true)
        #expect(try network.perform(.get(item.key), at: client) == .item(item))
        #expect(try network.perform(.get(key), at: client) == .item(nil))
        let provider = Endpoint(ip: seed.endpoint.ip, port: 7000)
        #expect(try network.perform(.findProviders(key), at: client) == .providers([provider]))
        #expect(try network.perform(.put(signed("a", 1)), at: client) == .stored(nodes: 1))
        #expect(try network.perform(getSigned, at: seed) == .item(signed("a", 1)))
        try network.perform(.provide(item.key, port: nil), at: client)
        #expect(try network.perform(.findProviders(item.key), at: seed) == .providers([DHTNetwork.endpoint(1)]))
        #expect(seed.dht.table.entries.isEmpty && seed.dht.transactions.sentCount == 1)
    }

    @Test func commandsFailWithoutBootstrapNodesAndWorkOnceOneIsAdded() throws {
        try network.add()
        for client in [try network.add(isReadOnly: true), try network.add(via: [99])] {
            for action in [.get(key), .put(item), .findProviders(key), DHTCommand.Action.provide(key, port: 1)] {
                #expect(throws: DHTError.noResponse) { try network.perform(action, at: client) }
            }
            #expect(try network.perform(.addBootstrap([DHTNetwork.endpoint(0)]), at: client) == .done)
            #expect(try network.perform(.get(key), at: client) == .item(nil))
        }
    }

    @Test func theEightNearestNodesStoreAndTheHighestSequenceNumberWins() throws {
        try network.start(40)
        let first = try signed("a", 1)
        #expect(try network.perform(.put(first), at: network.anyNode()) == .stored(nodes: 8))
        let nearest = network.running.sorted { first.key.isNearer($0.dht.table.localID, than: $1.dht.table.localID) }
        #expect(network.holders(of: first) == nearest.prefix(8).map(\.index).sorted())
        // The nearest node misses the update.
        network.simulation.setSide(1, of: nearest[0])
        network.simulation.block(from: 0, to: 1)
        try network.perform(.put(signed("b", 5), cas: 1), at: nearest[20])
        network.simulation.heal()
        for node in [nearest[0], nearest[30]] {
            #expect(try network.perform(getSigned, at: node) == .item(signed("b", 5)))
        }
        for put in [
            .put(try signed("c", 4)), .put(try signed("c", 5)),
            DHTCommand.Action.put(try signed("c", 6), cas: 4, republishes: true),
        ] {
            #expect(throws: DHTError.conflict(sequence: 5)) { try network.perform(put, at: nearest[25]) }
        }
        run(seconds: 3600)
        #expect(try network.holders(of: signed("b", 5)).count >= 8 && network.holders(of: first).isEmpty)
    }

    @Test func itemsAreHandedOverWhenNodesJoinAndLeave() throws {
        let seed = try network.add()
        try network.perform(.put(item), at: seed)
        for _ in 0..<11 {
            try network.add(via: [0])
            run(seconds: 10)
        }
        func nearest() -> [SimulatedNode] {
            network.running.sorted { item.key.isNearer($0.dht.table.localID, than: $1.dht.table.localID) }
        }
        #expect(Set(nearest().prefix(8).map(\.index)).isSubset(of: network.holders(of: item)))
        run(seconds: 3 * 3600)
        #expect(network.holders(of: item).count == 8)
        // Directly after a replication, only handover can restore the copies within 20 minutes.
        try network.perform(.put(item), at: seed)
        network.remove(nearest()[3])
        run(seconds: 20 * 60)
        #expect(network.holders(of: item).count == 8)
    }

    @Test func aFormerHolderDropsItsOutdatedCopy() throws {
        let first = try signed("a", 1)
        try network.perform(.put(first), at: network.add())
        for _ in 0..<24 {
            try network.add(via: [0])
            run(seconds: 5)
        }
        try network.perform(.put(signed("b", 2)), at: network.anyNode())
        try #require(!network.holders(of: first).isEmpty)
        run(seconds: 3000)
        #expect(network.holders(of: first).isEmpty)
    }

    @Test func replicationTrafficDoesNotGrowWithTheHolders() throws {
        try network.start(12)
        try network.perform(.put(item), at: network.anyNode())
        var puts = 0
        network.simulation.inputObserver = { _, input, _ in
            guard case .socket(.datagram(let bytes, _)) = input else { return }
            if case .query("put") = KRPCMessage(bytes)?.kind { puts += 1 }
        }
        run(seconds: 5 * 3600)
        #expect((7 * 6...7 * 10).contains(puts))
    }

    @Test func recordsAreRepeatedUntilWithdrawn() throws {
        try network.add(replicates: false)
        let client = try network.add(via: [0], isReadOnly: true)
        try network.perform(.provide(key, port: 7000), at: client)
        try network.perform(.put(item, republishes: true), at: client)
        let seed = network.running[0]
        network.simulation.crash(seed)
        try network.simulation.restart(seed)
        run(seconds: 2 * 3600)
        #expect(seed.dht.server.providers.count == 1 && seed.dht.server.items[item.key] == item)
        #expect(try network.perform(.withdraw(key), at: client) == .done)
        run(seconds: 3600)
        #expect(seed.dht.server.providers.count == 0)
    }

    @Test func thousandsOfKeysArePacedAndDoNotDelayAGet() throws {
        try network.start(5)
        let (seed, keys) = (network.running[1], (0..<3000).map { Hash20(number: $0) })
        let requests = keys.map { network.submit(.provide($0, port: 7000), at: seed) }
        let start = network.simulation.now
        #expect(try network.perform(.get(item.key), at: seed) == .item(nil))
        #expect(network.simulation.now - start < .seconds(1))
        run(seconds: 90)
        #expect(requests.allSatisfy { network.results[$0] == .success(.stored(nodes: 5)) })
        #expect(network.running.map(\.dht.server.providers.count) == [3000, 0, 3000, 3000, 3000])
        #expect(network.running.map(\.dht.server.droppedCount) == [0, 0, 0, 0, 0])
        let client = try network.add(via: [0], isReadOnly: true)
        let searches = keys.prefix(1000).map { network.submit(.findProviders($0), at: client) }
        run(seconds: 90)
        let provider = Endpoint(ip: seed.endpoint.ip, port: 7000)
        #expect(searches.allSatisfy { network.results[$0] == .success(.providers([provider])) })
    }

    /// Node 0 has no bootstrap nodes, and the others' only one has gone.
    @Test(arguments: [0, 5]) func aNodeRejoinsAfterALongOutage(index: Int) throws {
        try network.start(12)
        let node = network.running[index]
        if index != 0 { network.remove(network.running[0]) }
        network.simulation.setSide(1, of: node)
        network.simulation.block(from: 0, to: 1)
        network.simulation.block(from: 1, to: 0)
        run(seconds: 6 * 3600)
        #expect(node.dht.table.entries.isEmpty)
        try network.perform(.put(item), at: network.running[2])
        network.simulation.heal()
        run(seconds: 60)
        #expect(try network.perform(.get(item.key), at: node) == .item(item))
    }

    @Test func aRestartedBootstrapNodeGetsItsValuesBack() throws {
        try network.start(3)
        let seed = network.running[0]
        try network.perform(.put(item), at: seed)
        network.simulation.crash(seed)
        run(seconds: 3 * 3600)
        try network.simulation.restart(seed)
        run(seconds: 60)
        #expect(network.holders(of: item) == [0, 1, 2])
    }

    @Test func runsAreDeterministic() throws {
        let traces = try (0..<2).map { _ in
            let network = DHTNetwork(loss: 0.05)
            try network.start(6)
            for number in 0..<20 { network.submit(.put(DHTItem(Bencode(number))), at: network.anyNode()) }
            network.simulation.run(for: .seconds(30))
            try network.add(via: [0])
            network.simulation.run(for: .seconds(3600))
            return network.simulation.trace.hash
        }
        #expect(traces[0] == traces[1])
    }
}
