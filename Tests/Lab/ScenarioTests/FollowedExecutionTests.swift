import StarlingBlocks
import StarlingDevP2P
import StarlingEngines
import StarlingEthCrypto
import StarlingEthNode
import StarlingExecution
import StarlingKeyValue
import StarlingNodeCore
import StarlingPrimitives
import StarlingSansIO
import StarlingSimulator
import StarlingStorage
import Synchronization
import Testing

/// Blocks that are decided elsewhere are executed, as behind a consensus client.
@Suite("Executing a chain that is followed")
struct FollowedExecutionTests {
    private static let genesis: Genesis = {
        var genesis = FollowTests.genesis
        genesis.config.shanghaiTime = 0
        return genesis
    }()

    private static let rules: FollowRules = {
        var rules = FollowRules(genesis.config)
        rules.acceptsAnyChain = true
        return rules
    }()

    /// The next block, with a transfer.
    private static func block(on parent: ChainHead, in chain: ChainStore) throws -> Block {
        let recipient = Address(lastBytesOf: Keccak256.hash([UInt8(truncatingIfNeeded: parent.number)]))
        let transfer = TransactionTests.transfer(
            parent.number, from: DevAccounts.key(0), to: recipient, chainID: genesis.config.chainID)
        var draft = BlockDraft(parent: parent.hash, timestamp: parent.timestamp + 12, author: Address())
        draft.difficulty = .zero
        let builder = BlockBuilder(chain: chain, config: genesis.config, executor: EVMExecutor())
        let built = try builder.build(
            on: parent, transactions: [RecoveredTransaction(transfer, sender: DevAccounts.address(0))], draft: draft)
        #expect(built.block.transactions.count == 1)
        return built.block
    }

    private static func store(_ count: UInt64) throws -> ChainStore {
        let store = ChainStore(MemoryStore())
        try GenesisState.commit(genesis, into: store, networkID: 4242)
        let importer = ChainImporter(chain: store, config: genesis.config, rules: rules, executor: EVMExecutor())
        for _ in 0..<count {
            let block = try block(on: try #require(try store.head()), in: store)
            #expect(importer.importBlocks([block], now: FollowTests.start).failure == nil)
        }
        return store
    }

    @Test(
        "the state of a recent block comes from peers, or all blocks are executed; then payloads are",
        arguments: SyncMode.allCases)
    func follows(_ mode: SyncMode) throws {
        guard mode != .headers else { return }
        let truth = try Self.store(300)
        let head = try #require(try truth.head())
        let simulation = Simulation(seed: 5, start: FollowTests.start)
        let network = Network(nodes: 2, signers: 0)
        let nodes = try [truth, ChainStore(MemoryStore())].enumerated().map { index, store in
            var configuration = try network.follower(
                index, of: Self.genesis, trust: index == 0 ? .nobody : .block(head.hash))
            configuration.chain.executor = EVMExecutor()
            configuration.chain.sync = index == 0 ? .full : mode
            return try simulation.add(configuration, store: store.store)
        }
        simulation.run(for: .seconds(120))
        let chain = ChainStore(nodes[1].store)
        #expect(nodes[1].chain.status.head.hash == head.hash)
        let state = try #require(try chain.stateHead())
        #expect(state.block.hash == head.hash && (state.rowsFrom > 200) == (mode == .snap), "\(state)")
        #expect(try chain.verifyState() != nil)

        let next = try Self.block(on: head, in: truth)
        let isVerified = Mutex<Bool?>(nil)
        let request = ChainCommand.request(
            .insert(HandedBlock(next)),
            ReplyTo { response in
                guard case .inserted(_, let isRight, nil)? = response else { return }
                isVerified.withLock { $0 = isRight }
            })
        simulation.handle(.command(EthNode.builtIn[0], request), at: nodes[1])
        simulation.run(for: .seconds(1))
        #expect(isVerified.withLock { $0 } == true)
        #expect(nodes[1].core.snapshot(now: simulation.now).peers.count == 1, "nobody is blamed")
    }
}
