import StarlingBlocks
import StarlingDevP2P
import StarlingEngines
import StarlingEthCrypto
import StarlingEthNode
import StarlingEthWire
import StarlingExecution
import StarlingKeyValue
import StarlingNodeCore
import StarlingPrimitives
import StarlingSansIO
import StarlingStorage
import StarlingTestKernel
import Synchronization
import Testing

@Suite("Peers' blocks that exceed the time for an import")
struct SlowBlockTests {
    /// A machine on which each check of a time limit finds that `step` has passed. It records the limits above that of building.
    private final class Machine: Sendable {
        let step: Duration
        let limits: Mutex<[Duration]> = Mutex([])

        init(step: Duration) { self.step = step }

        var executor: EVMExecutor {
            var executor = EVMExecutor()
            executor.timer = { [self] limit in
                if limit > .seconds(1) { limits.withLock { $0.append(limit) } }
                let checks = Atomic(0)
                return { self.step * checks.add(1, ordering: .relaxed).newValue >= limit }
            }
            return executor
        }
    }

    /// Signers of whom the first has no time limits, and seals a transaction that takes about 20 checks.
    private func signers(_ slow: [Machine]) throws -> HandWire {
        let start = Instant(unixSeconds: 1_760_000_000)
        let keys = try (0...slow.count).map { try PrivateKey([UInt8](repeating: UInt8($0 + 1), count: 32)) }
        var genesis = Genesis.devnet(signers: keys.map(\.publicKey.address), period: 2, chainID: 7)
        genesis.timestamp = start.unixSeconds
        genesis.gasLimit = 0x1f_ffff_ffff_ffff
        let funds = GenesisAccount(balance: 10_000_000_000_000_000_000)
        genesis.setAlloc([GenesisAllocation(address: keys[0].publicKey.address, account: funds)])
        let nodes = try keys.enumerated().map { index, key in
            var configuration = ChainNodeConfiguration(
                key: key, clientID: "test", genesis: genesis, networkID: 7,
                consensus: try #require(Clique(genesis.config, key: key)),
                executor: index == 0 ? EVMExecutor() : slow[index - 1].executor,
                advertisedIP: .loopback, udpPort: 0, tcpPort: 30303)
            configuration.node.discoveryEnabled = false
            return try NodeCore(configuration, store: MemoryStore(), random: NodeRandom(seed: 1), now: start)
        }
        var wire = try HandWire(nodes, keys: keys, now: start)
        // Only the first signer knows the transaction.
        wire.arrives = { _, _, message in message.capability != 1 || ![2, 8].contains(message.id) }
        for second in keys.indices {
            for first in 0..<second {
                try wire.connect(first, second, sharing: [1, EthVersion.offered(withCells: true).count])
            }
        }
        // Reads a slot until fewer than 98 of the 100 million gas are left.
        let loop = LegacyTransaction(
            nonce: 0, gasPrice: 3_000_000_000, gasLimit: 100_000_000, to: nil,
            data: [0x5b, 0x60, 0, 0x54, 0x50, 0x5a, 0x63, 0x05, 0xd7, 0x5c, 0x80, 0x10, 0x60, 0, 0x57])
        try wire.handle(.submit(loop.signed(by: keys[0], chainID: 7), ticket: 0), at: 0)
        return wire
    }

    @Test func theMajorityKeepsSealing() throws {
        let machines = [Machine(step: .seconds(100_000)), Machine(step: .seconds(100_000))]
        var wire = try signers(machines)
        try wire.run(for: .seconds(120))
        for (machine, node) in zip(machines, wire.nodes.dropFirst()) {
            #expect(node.ethNode.status.head.number >= 50)
            let limits = machine.limits.withLock { $0 }
            #expect(limits.count > 2)
            #expect(limits.reduce(.zero, +) <= .seconds(120) / 4 + .seconds(4))
        }
        #expect(wire.offences.isEmpty)
    }

    @Test func aSlowSignerReachesTheOnlyBlockThatContinuesTheChain() throws {
        let machine = Machine(step: .seconds(1))
        var wire = try signers([machine])
        try wire.run(for: .seconds(90))
        #expect(machine.limits.withLock { $0 } == [.seconds(4), .seconds(16), .seconds(64)])
        #expect(wire.nodes[0].ethNode.status.pendingCount == 0)
        #expect(wire.nodes[1].ethNode.status.head.number > 10)
        #expect(wire.offences.isEmpty)
    }
}
