import StarlingBlocks
import StarlingEthCrypto
import StarlingEthNode
import StarlingEthWire
import StarlingExecution
import StarlingKeyValue
import StarlingNodeCore
import StarlingPrimitives
import StarlingSansIO
import StarlingSimulator
import StarlingStorage
import StarlingSync
import Testing

@Suite("State sync of whole nodes (snap)")
struct StateSyncTests {
    private let network = Network(nodes: 3, signers: 3, period: 1)
    private let recipient = Address(lastBytesOf: Keccak256.hash("recipient".utf8))

    /// Two signers seal blocks with a transfer each second, until `condition` holds.
    private func run(
        _ simulation: Simulation, _ nonce: inout UInt64, limit: Int = 600, location: SourceLocation = #_sourceLocation,
        until condition: () throws -> Bool
    ) throws {
        for _ in 0..<limit where try !condition() {
            let recipient = Address(lastBytesOf: Keccak256.hash([UInt8(truncatingIfNeeded: nonce % 200)]))
            let transfer = TransactionTests.transfer(nonce, from: network.accounts[0], to: recipient, chainID: 4242)
            simulation.handle(.submit(transfer), at: simulation.nodes[0])
            nonce += 1
            simulation.run(for: .seconds(1))
        }
        #expect(try condition(), sourceLocation: location)
    }

    /// Adds the third signer, which wants the state from the others.
    private func addLate(to simulation: Simulation, store: any KeyValueStore) throws -> SimulatedNode {
        var configuration = try network.configuration(2)
        configuration.chain.sync = .snap
        return try simulation.add(configuration, store: store)
    }

    /// - Parameter isFetched: whether the state must have come from peers. A node that was killed early has few blocks left to execute.
    private func check(_ late: SimulatedNode, since number: UInt64, isFetched: Bool = true) throws {
        let chain = ChainStore(late.store)
        let state = try #require(try chain.stateHead())
        #expect(state.block.hash == late.chain.status.head.hash)
        #expect(!isFetched || state.rowsFrom + 20 > number, "\(state)")
        #expect(try chain.verifyState() != nil && chain.stateProgress() == nil)
        // The receipts of the past come from peers, too.
        for number in 1...number {
            let hash = try #require(try chain.canonicalHash(number))
            #expect(try chain.receipts(hash)?.count == chain.body(hash)?.transactions.count, "block \(number)")
        }
    }

    @Test("a signer that comes late has the state from the others, and then seals too")
    func lateSigner() throws {
        let simulation = Simulation(seed: 4, crypto: .plain)
        for index in 0..<2 { try simulation.add(network.configuration(index)) }
        var nonce: UInt64 = 0
        try run(simulation, &nonce) { simulation.nodes[0].chain.status.head.number >= 150 }
        let number = simulation.nodes[0].chain.status.head.number
        let late = try addLate(to: simulation, store: MemoryStore())
        try run(simulation, &nonce, limit: 120) {
            late.events.contains {
                if case .sealed(let head, _, _)? = $0.ofChain { head.number > number } else { false }
            }
        }
        #expect(late.events.contains { if case .stateFetched? = $0.ofChain { true } else { false } })
        simulation.run(for: .seconds(3))
        try check(late, since: number)
    }

    /// Two signers that keep only their newest 128 bodies, and respond like other clients.
    private func prunedSigners() throws -> Simulation {
        let simulation = Simulation(seed: 4, crypto: .plain)
        for index in 0..<2 {
            var configuration = try network.configuration(index)
            configuration.chain.history = 128
            simulation.setBehaviour(
                ClientBehaviour(index == 0 ? .besu : .nethermind), of: try simulation.add(configuration))
        }
        return simulation
    }

    @Test("a signer joins peers that have pruned their history, and again after a long outage")
    func prunedPeers() throws {
        let simulation = try prunedSigners()
        var nonce: UInt64 = 0
        var head: UInt64 { simulation.nodes[0].chain.status.head.number }
        try run(simulation, &nonce) { head >= 300 }
        let late = try addLate(to: simulation, store: MemoryStore())
        for isOutage in [false, true] {
            if isOutage {
                simulation.crash(late)
                let end = head + 200
                try run(simulation, &nonce) { head >= end }
                try simulation.restart(late)
            }
            let number = head
            try run(simulation, &nonce, limit: 120) {
                late.events.contains {
                    if case .sealed(let head, _, _)? = $0.ofChain { head.number > number } else { false }
                }
            }
            simulation.run(for: .seconds(20))
            let (chain, range) = (ChainStore(late.store), late.chain.servedRange)
            #expect(try chain.verifyState() != nil && chain.stateHead()?.block.hash == late.chain.status.head.hash)
            #expect(range.earliest > number - 170 && range.earliest < number - 64)
            for number in range.earliest...range.latest {
                let hash = try #require(try chain.canonicalHash(number))
                let count = try #require(try chain.body(hash)).transactions.count
                #expect(try chain.receipts(hash)?.count == count, "block \(number)")
            }
            #expect(late.chain.snapshot.sync.stage == nil)
        }
        #expect(!simulation.nodes.flatMap(\.events).contains { if case .offence = $0 { true } else { false } })
    }

    @Test("a signer that is killed while it syncs from pruned peers continues", arguments: [false, true])
    func killedAmongPrunedPeers(hasState: Bool) throws {
        let simulation = try prunedSigners()
        var nonce: UInt64 = 0
        var head: UInt64 { simulation.nodes[0].chain.status.head.number }
        let late = try addLate(to: simulation, store: MemoryStore())
        if hasState { try run(simulation, &nonce) { late.chain.status.head.number >= 10 } }
        simulation.crash(late)
        try run(simulation, &nonce) { head >= 220 }
        try simulation.restart(late)
        // First as soon as a header has joined without its body, then during the download of the state.
        let chain = ChainStore(late.store)
        #expect(simulation.run(until: { _ in (try? chain.head())?.number ?? 0 > 40 }, limit: .seconds(120)))
        simulation.crash(late)
        try simulation.restart(late)
        #expect(simulation.run(until: { _ in (try? chain.stateProgress()) != nil }, limit: .seconds(120)))
        simulation.crash(late)
        try simulation.restart(late)
        let number = head
        try run(simulation, &nonce, limit: 120) { try chain.stateHead()?.block.number ?? 0 > number + 5 }
        #expect(try chain.verifyState() != nil && chain.stateProgress() == nil)
    }

    @Test("an archive node keeps its states after a long outage, or says what it waits for", arguments: [false, true])
    func archiveAfterAnOutage(arePeersPruned: Bool) throws {
        let simulation = arePeersPruned ? try prunedSigners() : Simulation(seed: 4, crypto: .plain)
        for index in simulation.nodes.count..<2 { try simulation.add(network.configuration(index)) }
        let chain = ChainStore(MemoryStore())
        try StateRetention(chain).set(.max)
        let archive = try addLate(to: simulation, store: chain.store)
        var nonce: UInt64 = 0
        try run(simulation, &nonce) { archive.chain.status.head.number >= 10 }
        simulation.crash(archive)
        try run(simulation, &nonce) { simulation.nodes[0].chain.status.head.number >= 200 }
        try simulation.restart(archive)
        try run(simulation, &nonce, limit: 120) {
            arePeersPruned
                ? archive.chain.snapshot.sync.warning?.contains("--shrink-state-history") == true
                : try chain.stateHead()?.block.number ?? 0 >= 200
        }
        #expect(try chain.stateHead()?.rowsFrom == 0)
    }

    @Test("a full sync among pruned signers says what it waits for")
    func fullSyncAmongPrunedPeers() throws {
        let simulation = try prunedSigners()
        var nonce: UInt64 = 0
        try run(simulation, &nonce) { simulation.nodes[0].chain.status.head.number >= 200 }
        let late = try simulation.add(network.configuration(2))
        try run(simulation, &nonce, limit: 80) { late.chain.snapshot.sync.warning != nil }
        let warning = try #require(late.chain.snapshot.sync.warning)
        #expect(warning.contains("its peers have pruned") && warning.contains("--sync snap"))
        #expect(late.chain.snapshot.behind != nil)
    }

    @Test("a signer gets the state however often its power fails meanwhile", arguments: UInt64(0)..<4)
    func powerCuts(seed: UInt64) throws {
        let simulation = Simulation(seed: seed, crypto: .plain)
        for index in 0..<2 { try simulation.add(network.configuration(index)) }
        var nonce: UInt64 = 0
        try run(simulation, &nonce) { simulation.nodes[0].chain.status.head.number >= 100 }
        let number = simulation.nodes[0].chain.status.head.number
        let disk = SimulatedDisk()
        let late = try addLate(to: simulation, store: disk)
        var random = NodeRandom(seed: seed)
        for _ in 0..<12 {
            simulation.run(for: .milliseconds(Int64.random(in: 50...3_000, using: &random)))
            simulation.crash(late)
            disk.loseUnsynced()
            try simulation.restart(late)
        }
        try run(simulation, &nonce, limit: 200) {
            late.events.contains {
                if case .sealed(let head, _, _)? = $0.ofChain { head.number > number } else { false }
            }
        }
        simulation.run(for: .seconds(3))
        try check(late, since: number, isFetched: false)
    }
}
