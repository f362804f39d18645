import StarlingBlocks
import StarlingDevP2P
import StarlingEngines
import StarlingEthCrypto
import StarlingExecution
import StarlingKeyValue
import StarlingNodeCore
import StarlingNodeRecord
import StarlingPrimitives
import StarlingSansIO
import StarlingSimulator
import StarlingStorage
import Synchronization
import Testing

@testable import StarlingEthNode

@Suite("A restored validator waits before it signs")
struct SigningGateTests {
    private final class Height: SignedHeightStore {
        let value = Mutex<SignedHeight?>(nil)

        func write(_ signed: SignedHeight) { value.withLock { $0 = signed } }

        /// Applies the rule, as a node does before its start.
        func prepare(
            _ store: any KeyValueStore, _ rules: any ConsensusRules, key: Int, at now: Instant,
            isRestored: Bool = false, resumeAfter: UInt64? = nil
        ) throws {
            var rule = try SigningRule(key: DevAccounts.signer(key), rules, ChainStore(store))
            rule.isRestored = isRestored
            rule.override = resumeAfter.map { .init(block: $0) }
            let copies = value.withLock { $0.map { [SignedHeight.Copy($0, .writable)] } ?? [] }
            try rule.record(from: SigningRecord.read(from: store), copies, unixTime: now.unixSeconds)
                .write(to: store, and: self)
        }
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
            let keys = [DevAccounts.nodeKey(0), DevAccounts.signerKey(0)]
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
            try height.prepare(store, nodes[1].chain.rules, key: 0, at: simulation.now)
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
            try height.prepare(
                validator.store, validator.chain.configuration.rules, key: 0, at: simulation.now,
                isRestored: isRestored, resumeAfter: newestBlock)
            try simulation.restart(validator)
            simulation.run(for: .seconds(20))
        }

        func startFollower() throws {
            try simulation.restart(follower)
            simulation.run(for: .seconds(60))
        }
    }

    @Test func onlyInstantFinalityCountsASealOnAnothersBlock() throws {
        let network = try Network()
        let key = DevAccounts.signer(0)
        let clique = try #require(CliqueRules(chainConfig: Genesis.devnet(signers: [key], timestamp: 1).config))
        #expect(network.validator.chain.configuration.rules.isSigned(network.final.header, by: key, needsProof: false))
        #expect(!clique.isSigned(network.final.header, by: key, needsProof: false))
    }

    @Test func anOrdinaryRestartNeedsNoPeer() throws {
        let network = try Network()
        try network.start()
        #expect(network.head > network.final.number + 10)
    }

    @Test(arguments: [true, false]) func itWaitsAcrossRestartsAndThenCatchesUp(keepsHeight: Bool) throws {
        let network = try Network()
        try network.rollBack()
        if !keepsHeight { network.height.value.withLock { $0 = nil } }
        try network.start(isRestored: !keepsHeight)
        try network.start(newestBlock: 2)
        #expect(network.head == 3)
        #expect(
            network.validator.chain.snapshot.stallFacts.awaitedEvidence?.hasSuffix("--miner.resume-after 3") == true)
        try network.startFollower()
        if !keepsHeight {
            // Nothing shows the only validator that the follower has its newest block.
            #expect(network.head == network.final.number)
            network.simulation.handle(.chain(.resumeSigning(isForced: false, ReplyTo { _ in })), at: network.validator)
            network.simulation.run(for: .seconds(5))
        }
        #expect(network.hasFinalBlock && network.head > network.final.number)
    }

    @Test func aReachablePeerRevealsAnOutdatedRecord() throws {
        let network = try Network()
        try network.rollBack()
        network.height.write(SignedHeight(height: 3))
        try network.startFollower()
        try network.start()
        #expect(network.hasFinalBlock && network.validator.chain.signing.isSuspended)
    }

    @Test func aWrongOverrideForksTheChainAndRaisesTheAlarm() throws {
        let network = try Network()
        try network.rollBack()
        try network.start(newestBlock: 3)
        try network.startFollower()
        #expect(!network.hasFinalBlock)
        func failsHealth() -> Bool {
            let now = network.simulation.now
            return HealthCheck(network.follower.core.snapshot(now: now), network.follower.chain.snapshot, now: now)
                .reasons.contains { $0.contains("conflicting final blocks at height 4") }
        }
        #expect(failsHealth())
        // Once the other branch is gone, only the alert remains.
        network.simulation.crash(network.validator)
        network.simulation.run(for: .seconds(40))
        #expect(!failsHealth() && network.follower.chain.chain.conflict?.number == 4)
    }

    /// Without a quorum no block is sealed, so only a proposal or a vote can reveal the other node.
    @Test(arguments: [true, false]) func aSecondNodeNoticesTheSignaturesOfItsKey(hasQuorum: Bool) throws {
        let simulation = Simulation(seed: 1, crypto: .plain)
        var genesis = Genesis.devnet(signers: [], timestamp: simulation.now.unixSeconds)
        QBFT.configure(&genesis, producers: (0..<4).map(DevAccounts.signer), period: 1)
        func add(_ index: Int, key: Int, isRestored: Bool = false) throws -> SimulatedNode {
            var node = ChainNodeConfiguration(
                key: DevAccounts.nodeKey(index), clientID: "test", genesis: genesis, networkID: 1,
                consensus: try #require(QBFT(genesis: genesis, key: DevAccounts.signerKey(key))),
                executor: TransferExecutor(), advertisedIP: try #require(IPAddress("10.0.0.\(index + 1)")),
                udpPort: 30303, tcpPort: 30303)
            node.node.staticPeers = simulation.nodes.map {
                let key = DevAccounts.nodeKey($0.index).publicKey
                return .contact(NodeContact(publicKey: key, ip: $0.endpoint.ip, udpPort: 30303, tcpPort: 30303))
            }
            let height = Height()
            let store = MemoryStore()
            node.chain.signedHeight = height
            try GenesisState.commit(genesis, into: ChainStore(store), networkID: 1)
            try height.prepare(store, node.chain.rules, key: key, at: simulation.now, isRestored: isRestored)
            return try simulation.add(node, store: store)
        }
        // The first block's proposer has the lowest address.
        let keys = (0..<4).sorted { DevAccounts.signer($0) < DevAccounts.signer($1) }
        let second = try add(0, key: keys[0], isRestored: true)
        simulation.run(for: .seconds(5))
        let validators = try (0..<(hasQuorum ? 4 : 2)).map { try add($0 + 1, key: keys[$0]) }
        simulation.run(for: .seconds(30))
        #expect(second.chain.snapshot.stallFacts.awaitedEvidence?.hasPrefix("another node has signed") == true)
        #expect(validators.allSatisfy { $0.chain.signing.isOpen && ($0.chain.status.head.number > 20) == hasQuorum })
    }
}
