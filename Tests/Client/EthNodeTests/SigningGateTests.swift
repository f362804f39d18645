import Chain
import Consensus
import EthCrypto
import Execution
import KeyValue
import NodeCore
import NodeRecord
import Primitives
import SansIO
import Simulator
import Storage
import Synchronization
import Testing

@testable import EthNode

@Suite("A restored validator waits before it signs")
struct SigningGateTests {
    private final class Height: SignedHeightStore {
        let value = Mutex<UInt64>(0)

        func read() -> UInt64 { value.withLock { $0 } }
        func write(_ height: UInt64) { value.withLock { $0 = height } }
    }

    /// The only validator of a QBFT chain and its static peer. Both are stopped, some blocks after a backup.
    private struct Network {
        let simulation = Simulation(seed: 1, crypto: .plain)
        let height = Height()
        let follower: SimulatedNode
        let validator: SimulatedNode
        let backup: any KeyValueReader
        let final: ChainHead

        init() throws {
            let keys = try (1...2).map { try PrivateKey([UInt8](repeating: $0, count: 32)) }
            var genesis = Genesis.devnet(signers: [], timestamp: simulation.now.unixSeconds)
            QBFT.configure(&genesis, producers: [keys[1].publicKey.address], period: 1)
            var nodes = try (0...1).map {
                ChainNodeConfiguration(
                    key: keys[$0], clientID: "test", genesis: genesis, networkID: 1,
                    consensus: try #require(QBFT(genesis: genesis, key: $0 == 1 ? keys[1] : nil)),
                    executor: TransferExecutor(),
                    advertisedIP: try #require(IPAddress("10.0.0.\($0 + 1)")), udpPort: 30303, tcpPort: 30303)
            }
            follower = try simulation.add(nodes[0])
            nodes[1].node.staticPeers = [
                .contact(
                    NodeContact(publicKey: keys[0].publicKey, ip: follower.endpoint.ip, udpPort: 30303, tcpPort: 30303))
            ]
            nodes[1].chain.signedHeight = height
            let store = MemoryStore()
            try GenesisState.commit(genesis, into: ChainStore(store), networkID: 1)
            try SigningRecord.reconcile(
                store, with: height, isRestored: false, isAlone: false, newestBlock: nil, unixTime: 0)
            validator = try simulation.add(nodes[1], store: store)
            simulation.run(for: .milliseconds(3_500))
            backup = store.snapshot()
            simulation.run(for: .seconds(5))
            final = follower.chain.status.head
            for node in [validator, follower] { simulation.crash(node) }
        }

        var head: UInt64 { validator.chain.status.head.number }
        var hasFinalBlock: Bool { (try? validator.chain.chainStore.isCanonical(final.hash)) == true }

        func rollBack() throws { try validator.store.restore(EthConfiguration.columns, from: backup) }

        func start(isRestored: Bool = false, newestBlock: UInt64? = nil) throws {
            if validator.isRunning { simulation.crash(validator) }
            try SigningRecord.reconcile(
                validator.store, with: height, isRestored: isRestored, isAlone: false, newestBlock: newestBlock,
                unixTime: simulation.now.unixSeconds)
            try simulation.restart(validator)
            simulation.run(for: .seconds(20))
        }

        func startFollower() throws {
            try simulation.restart(follower)
            simulation.run(for: .seconds(60))
        }
    }

    @Test func anOrdinaryRestartNeedsNoPeer() throws {
        let network = try Network()
        try network.start()
        #expect(network.head > network.final.number + 10)
    }

    @Test(arguments: [true, false]) func itWaitsAcrossRestartsAndThenCatchesUp(keepsHeight: Bool) throws {
        let network = try Network()
        try network.rollBack()
        if !keepsHeight { network.height.write(0) }
        try network.start(isRestored: !keepsHeight)
        try network.start(newestBlock: 2)
        #expect(network.head == 3)
        #expect(
            network.validator.chain.snapshot.stallFacts.awaitedEvidence?.hasSuffix("--miner.resume-after 3") == true)
        try network.startFollower()
        #expect(network.hasFinalBlock && network.head > network.final.number)
    }

    @Test func anUndetectedRollbackCatchesUpWithAReachablePeer() throws {
        let network = try Network()
        try network.rollBack()
        network.height.write(3)
        try network.startFollower()
        try network.start()
        #expect(network.hasFinalBlock && network.head > network.final.number)
    }

    @Test func aWrongOverrideForksTheChainAndRaisesTheAlarm() throws {
        let network = try Network()
        try network.rollBack()
        try network.start(newestBlock: 3)
        try network.startFollower()
        #expect(!network.hasFinalBlock)
        #expect(network.follower.chain.snapshot.conflict?.contains("at height 4") == true)
    }
}
