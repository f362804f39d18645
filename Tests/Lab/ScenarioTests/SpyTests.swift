import StarlingBlocks
import StarlingDevP2P
import StarlingEthCrypto
import StarlingEthNode
import StarlingEthWire
import StarlingGossip
import StarlingNodeCore
import StarlingPrimitives
import StarlingSansIO
import StarlingSimulator
import StarlingVirtualNetwork
import Testing

/// One of ten nodes spies. The spies take the peer from which one of them hears of a transaction first for its sender.
@Suite("Who has sent a transaction")
struct SpyTests {
    private static let count = isLongRun ? 200 : 40

    /// Sends no salt, so that its peers announce full hashes.
    private struct Spy: Behaviour {
        func outgoing(_ outgoing: OutgoingMessage, by node: SimulatedNode) -> [OutboundMessage] {
            outgoing.capability == TxIDsCapability.name ? [] : [outgoing.message]
        }
    }

    /// Each honest node sends one transaction.
    ///
    /// - Returns: the share whose sender the spies name, and the mean time until a transaction is in a block at its sender.
    private func run(isPrivate: Bool, seed: UInt64) throws -> (found: Double, seconds: Double) {
        let network = Network(nodes: Self.count, signers: 1, isPublic: true)
        let simulation = Simulation(seed: seed, crypto: .plain, links: LinkModel(regions: .world))
        for index in 0..<Self.count {
            var configuration = try network.configuration(index)
            configuration.chain.hasPrivateTransactions = isPrivate
            try simulation.add(configuration).eventLimit = 0
        }
        for node in simulation.nodes where node.index % 10 == 9 { simulation.setBehaviour(Spy(), of: node) }
        simulation.run(for: .seconds(45))
        var suspects: [Hash32: Int] = [:]
        simulation.inputObserver = { node, input, _ in
            guard node.index % 10 == 9, case .connection(let id, let events) = input else { return }
            for hash in events.flatMap({ Self.hashes(in: $0, at: node) }) where suspects[hash] == nil {
                let peer = node.core.peerStatuses.first { $0.peer.connection == id }?.peer
                suspects[hash] = simulation.nodes.firstIndex { $0.endpoint.ip == peer?.endpoint.ip }
            }
        }
        defer { simulation.inputObserver = nil }
        let senders = simulation.nodes.filter { $0.index % 10 != 9 }
        var (found, time) = (0, Duration.zero)
        for (nonce, node) in senders.enumerated() {
            let transaction = TransactionTests.transfer(
                UInt64(nonce), from: network.accounts[0], to: Address(), chainID: 4242)
            let began = simulation.now
            simulation.handle(.submit(transaction), at: node)
            simulation.run(for: .milliseconds(100))
            #expect(simulation.run(until: { _ in node.chain.status.pendingCount == 0 }, limit: .seconds(20)))
            time += simulation.now - began
            simulation.run(for: .milliseconds(700))
            if suspects[transaction.hash] == node.index { found += 1 }
        }
        return (Double(found) / Double(senders.count), time.inSeconds / Double(senders.count))
    }

    private static func hashes(in event: ConnectionEvent, at node: SimulatedNode) -> [Hash32] {
        guard case .message(let index, let id, let payload) = event else { return [] }
        let name = node.core.localHello.capabilities[index].name
        switch name.name == "eth" ? try? EthMessage(id: id, payload: payload[...], version: name.version) : nil {
        case .transactions(let list): return ((try? list.decoded()) ?? []).map(\.hash)
        case .newPooledTransactionHashes(let announcements): return announcements.entries.map(\.hash)
        default: return []
        }
    }

    @Test func spiesFindFewSendersOfPrivateTransactions() throws {
        let (plain, hidden) = (try run(isPrivate: false, seed: 1), try run(isPrivate: true, seed: 1))
        print("of \(Self.count) nodes, spies find: usual \(plain), private \(hidden)")
        #expect(hidden.found < 0.25 && plain.found > 2 * hidden.found)
    }
}
