import StarlingBlocks
import StarlingEngines
import StarlingEthCrypto
import StarlingEthNode
import StarlingExecution
import StarlingKeyValue
import StarlingNodeCore
import StarlingPrimitives
import StarlingSansIO
import StarlingStorage
import StarlingTestKernel
import Synchronization
import Testing

@Suite("Transactions that exceed the time for building a block")
struct SlowTransactionTests {
    /// A clock that advances by 10 ms whenever it is read.
    private final class Clock: Sendable {
        let reads: Atomic<Int> = .init(0)

        var now: Duration { .milliseconds(10 * reads.add(1, ordering: .relaxed).newValue) }
    }

    private let clock: Clock = .init()

    /// Returns a signer whose pool has some loops, and after them a transfer.
    private func signer(loops: UInt8, code: [UInt8]? = nil) throws -> HandWire {
        let start = Instant(unixSeconds: 1_760_000_000)
        let keys = try (0...loops).map { try PrivateKey([UInt8](repeating: $0 + 1, count: 32)) }
        var genesis = Genesis.devnet(signers: [keys[0].publicKey.address], period: 2, chainID: 7)
        genesis.timestamp = start.unixSeconds
        genesis.gasLimit = 0x1f_ffff_ffff_ffff
        let funds = GenesisAccount(balance: 10_000_000_000_000_000_000)
        genesis.setAlloc(keys.map { GenesisAllocation(address: $0.publicKey.address, account: funds) })
        var executor = EVMExecutor()
        executor.timer = { [clock] time in
            let end = clock.now + time
            return { clock.now >= end }
        }
        var configuration = ChainNodeConfiguration(
            key: keys[0], clientID: "test", genesis: genesis, networkID: 7,
            consensus: try #require(Clique(genesis.config, key: keys[0])), executor: executor,
            advertisedIP: .loopback, udpPort: 0, tcpPort: 30303)
        configuration.node.discoveryEnabled = false
        let node = try NodeCore(configuration, store: MemoryStore(), random: NodeRandom(seed: 1), now: start)
        var wire = try HandWire([node], keys: [keys[0]], now: start)
        // JUMPDEST, SLOAD of slot 0, POP, JUMP to the start.
        let loop = LegacyTransaction(
            nonce: 0, gasPrice: 3_000_000_000, gasLimit: 100_000_000, to: nil,
            data: code ?? [0x5b, 0x60, 0, 0x54, 0x50, 0x60, 0, 0x56])
        let transfer = LegacyTransaction(nonce: 0, gasPrice: 2_000_000_000, gasLimit: 21_000, to: .zero)
        for (index, key) in keys.enumerated() {
            let signed = (index == 0 ? transfer : loop).signed(by: key, chainID: 7)
            try wire.handle(.submit(signed, ticket: UInt64(index)), at: 0)
        }
        return wire
    }

    @Test(arguments: [1, 20] as [UInt8]) func theBlockHasTheOtherTransactions(loops: UInt8) throws {
        var wire = try signer(loops: loops)
        try wire.run(for: .seconds(3))
        let status = wire.nodes[0].ethNode.status
        #expect(status.head.number == 1 && status.head.header.gasUsed == 21_000 && status.pendingCount == Int(loops))
        #expect(clock.now < .seconds(2))
    }

    @Test func aLoopIsRetriedLessAndLessOften() throws {
        var wire = try signer(loops: 1)
        var attempts: [Int] = []
        try wire.run(for: .seconds(1))
        for block in 1...70 {
            let before = clock.now
            try wire.run(for: .seconds(2))
            if clock.now - before >= .seconds(1) { attempts.append(block) }
        }
        #expect(attempts == [1, 31])
    }

    @Test func aHighGasLimitAloneIsNoReasonToGiveUp() throws {
        // Reads a slot until fewer than 50 of the 100 million gas are left.
        var wire = try signer(
            loops: 1, code: [0x5b, 0x60, 0, 0x54, 0x50, 0x5a, 0x63, 0x02, 0xfa, 0xf0, 0x80, 0x10, 0x60, 0, 0x57])
        try wire.run(for: .seconds(3))
        #expect(wire.nodes[0].ethNode.status.head.header.gasUsed > 50_000_000)
    }
}
