import StarlingBlocks
import StarlingDevP2P
import StarlingEngines
import StarlingEthCrypto
import StarlingEthNode
import StarlingEthWire
import StarlingExecution
import StarlingKeyValue
import StarlingNodeCore
import StarlingNodeRecord
import StarlingPrimitives
import StarlingSansIO
import StarlingSimulator
import StarlingStorage
import StarlingSync
import Testing

/// A public network in miniature: a peer with pruned history, and a consensus client that skips blocks and reorganizes.
@Suite("Sync on a public network")
struct PublicSyncTests {
    private static let genesis: Genesis = {
        var genesis = FollowTests.genesis
        genesis.config.shanghaiTime = 0
        return genesis
    }()

    private final class World {
        let simulation: Simulation
        /// The chain as the consensus client knows it.
        let truth = ChainStore(MemoryStore())
        private let network = Network(nodes: 2, signers: 0, isPublic: true)
        private var importer: ChainImporter
        private var salt: UInt8 = 0
        var peer: SimulatedNode { simulation.nodes[0] }
        var node: SimulatedNode { simulation.nodes[1] }

        init(seed: UInt64, peerHistory: UInt64?, peerExecutes: Bool = true) throws {
            simulation = Simulation(seed: seed, start: FollowTests.start)
            try GenesisState.commit(genesis, into: truth, networkID: 4242)
            var rules = FollowRules(genesis.config)
            rules.acceptsAnyChain = true
            importer = ChainImporter(chain: truth, config: genesis.config, rules: rules, executor: EVMExecutor())
            try add(.full, history: peerHistory, executes: peerExecutes)
            // The only peer must serve the state, whatever its client's default.
            var client = ClientProfile.all[Int(seed) % ClientProfile.all.count]
            client.snap = .served
            simulation.setBehaviour(ClientBehaviour(client), of: peer)
        }

        func add(_ mode: SyncMode, history: UInt64? = nil, executes: Bool = true) throws {
            var configuration = try network.follower(simulation.nodes.count, of: genesis, trust: .nobody)
            configuration.chain.executor = executes ? EVMExecutor() : nil
            (configuration.chain.sync, configuration.chain.history) = (mode, history)
            if !simulation.nodes.isEmpty { configuration.node.staticPeers = [.contact(network.contact(0))] }
            try simulation.add(configuration)
        }

        /// Adds blocks to the peer's chain. Each has a withdrawal, and every fourth a transfer.
        func grow(_ count: Int) throws {
            for _ in 0..<count {
                let parent = try #require(try truth.head())
                let payee = Address(lastBytesOf: Keccak256.hash([salt, UInt8(truncatingIfNeeded: parent.number)]))
                var draft = BlockDraft(parent: parent.hash, timestamp: parent.timestamp + 12, author: Address())
                draft.difficulty = .zero
                draft.withdrawals = [Withdrawal(index: parent.number, validatorIndex: 1, address: payee, amount: 1)]
                let transfers = (parent.number.isMultiple(of: 4) ? [parent.number / 4] : []).map {
                    RecoveredTransaction(
                        TransactionTests.transfer($0, from: DevAccounts.key(0), to: payee, chainID: 4242),
                        sender: DevAccounts.address(0))
                }
                let built = try BlockBuilder(chain: truth, config: genesis.config, executor: EVMExecutor())
                    .build(on: parent, transactions: transfers, draft: draft)
                var known = ImportKnowledge.checkedBodies
                known.executions = [built.execution]
                try #require(importer.insert(built.block, known: known, now: simulation.now).failure == nil)
                try #require(importer.setHead(built.block.hash, now: simulation.now).failure == nil)
                give(built.block)
            }
        }

        func give(_ block: Block) {
            for request in [ChainRequest.insert(HandedBlock(block)), .setHead(block.hash)] {
                simulation.handle(
                    .command(EthNode.builtIn[0], ChainCommand.request(request, ReplyTo { _ in })), at: peer)
            }
            simulation.run(for: .milliseconds(20))
        }

        /// Replaces the newest blocks by a longer branch.
        func reorganize(depth: UInt64) throws {
            let head = try #require(try truth.head())
            let fork = try #require(try truth.canonicalHash(head.number - depth))
            try #require(importer.setHead(fork, now: simulation.now).failure == nil)
            salt += 1
            try grow(Int(depth) + 2)
        }

        /// Hands the node only this block.
        func announce(_ block: Block) {
            let command = ChainCommand.follow(block.hash, [HandedBlock(block)], ReplyTo { _ in })
            simulation.handle(.command(EthNode.builtIn[0], command), at: node)
        }

        /// Plays slots until the node has executed the head, and returns whether it has.
        @discardableResult
        func follow(slots: Int = 40) throws -> Bool {
            for _ in 0..<slots {
                try grow(1)
                let head = try #require(try truth.head().flatMap { try truth.block($0.hash) })
                announce(head)
                simulation.run(for: .seconds(4))
                if try node.chain.chainStore.stateHead()?.block.hash == head.hash { return true }
            }
            return false
        }

        /// Checks that the node offers what its peer does, and has all that it offers.
        func checkHistory() throws {
            // After two crashes in a row, the peer throttles the node's address.
            let isConnected = simulation.run(until: { _ in node.core.status.peerCount == 1 }, limit: .seconds(120))
            #expect(isConnected)
            simulation.run(for: .seconds(40))
            let (chain, range) = (node.chain.chainStore, node.chain.servedRange)
            #expect(range.earliest <= peer.chain.servedRange.earliest + 32)
            #expect(try ChainHistory(chain).firstCompleteBlock() == range.earliest)
            for number in 1...range.latest {
                let hash = try #require(try truth.canonicalHash(number))
                try #require(try chain.canonicalHash(number) == hash, "block \(number)")
                guard number >= range.earliest else { continue }
                let body = try #require(try chain.body(hash), "block \(number)")
                try #require(try chain.receipts(hash) == truth.receipts(hash), "block \(number)")
                for transaction in body.transactions {
                    try #require(try chain.transactionLocation(transaction.hash)?.number == number)
                }
            }
            #expect(node.chain.snapshot.sync.stage == nil && node.chain.snapshot.bodies == nil)
        }
    }

    @Test(arguments: 1...(isLongRun ? 1_000 : 4) as ClosedRange<UInt64>)
    func theNodeReachesTheHeadThroughGapsReorganizationsAndCrashes(seed: UInt64) throws {
        var random = NodeRandom(seed: seed, stream: 0)
        let world = try World(seed: seed, peerHistory: seed.isMultiple(of: 4) ? nil : 128)
        try world.grow(Int.random(in: 170...220, using: &random))
        try world.add(.snap)
        try #require(try world.follow())
        for event in ["short gap", "long gap", "reorganization", "crash"].shuffled(using: &random) {
            switch event {
            case "short gap": try world.grow(Int.random(in: 2...40, using: &random))
            case "long gap": try world.grow(Int.random(in: 170...200, using: &random))
            case "reorganization": try world.reorganize(depth: UInt64.random(in: 20...70, using: &random))
            default: try world.grow(5)
            }
            if event == "crash" || Bool.random(using: &random) {
                try world.follow(slots: Int.random(in: 0...3, using: &random))
                world.simulation.crash(world.node)
                try world.simulation.restart(world.node)
            }
            try #require(try world.follow(), "after a \(event): \(world.node.chain.snapshot.sync)")
        }
        #expect(try world.node.chain.chainStore.verifyState() != nil)
        try world.checkHistory()
        for node in world.simulation.nodes {
            #expect(!node.events.contains { if case .offence = $0 { true } else { false } })
        }
    }

    @Test func aReorganizationBelowThePivotIsFollowed() throws {
        let world = try World(seed: 1, peerHistory: nil)
        try world.grow(100)
        try world.add(.snap)
        try #require(try world.follow())
        #expect(try world.node.chain.chainStore.stateHead()?.rowsFrom ?? 0 > 90)
        try world.reorganize(depth: 22)
        #expect(try world.follow(slots: 3))
        try world.checkHistory()
    }

    @Test(arguments: [false, true]) func aFullSyncFollowsOrRefusesAReorgBelowItsStates(isPruned: Bool) throws {
        let world = try World(seed: 1, peerHistory: nil)
        try world.grow(70)
        try world.add(.full)
        try #require(try world.follow())
        let chain = world.node.chain.chainStore
        let head = try #require(try chain.head())
        try chain.pruneStates(keeping: 1)
        if isPruned { _ = try chain.dropHistory(below: 5, limit: 5) }
        try world.reorganize(depth: 20)
        #expect(try world.follow(slots: 3) == !isPruned)
        #expect(try chain.isCanonical(head.hash) == isPruned)
        #expect(try chain.stateHead()?.block.hash == chain.head()?.hash)
    }

    @Test func aFullSyncAmongPrunedPeersSaysWhatItWaitsFor() throws {
        let world = try World(seed: 1, peerHistory: 128)
        try world.grow(200)
        try world.add(.full)
        #expect(try !world.follow(slots: 20))
        let warning = try #require(world.node.chain.snapshot.sync.warning)
        #expect(warning.contains("needs block 1, but its peers have pruned") && warning.contains("--sync snap"))
    }

    @Test func aChainThatIsFollowedFromItsFirstBlockIsNotSyncing() throws {
        let world = try World(seed: 1, peerHistory: nil)
        try world.add(.snap)
        for _ in 0..<3 { try #require(try world.follow(slots: 1)) }
        let snapshot = world.node.chain.snapshot
        #expect(snapshot.status.sync == nil && snapshot.bodies == nil && snapshot.sync.stage == nil)
    }

    @Test func anInvalidBlockFromAPeerInvalidatesTheTrustedChain() throws {
        let world = try World(seed: 1, peerHistory: nil, peerExecutes: false)
        try world.grow(5)
        let valid = try #require(try world.truth.head())
        var blocks: [Block] = []
        for _ in 0..<5 {
            let parent = blocks.last?.header ?? valid.header
            var header = parent
            (header.parentHash, header.number) = (parent.hash, parent.number + 1)
            (header.timestamp, header.stateRoot) = (parent.timestamp + 12, .emptyTrieRoot)
            (header.transactionsRoot, header.receiptsRoot) = (.emptyTrieRoot, .emptyTrieRoot)
            (header.withdrawalsRoot, header.gasUsed) = (.emptyTrieRoot, 0)
            header.baseFeePerGas = GasRules.nextBaseFee(parent: parent, config: Self.genesis.config)
            blocks.append(Block(header: header, body: BlockBody(transactions: [], withdrawals: [])))
            world.give(blocks[blocks.count - 1])
        }
        try world.add(.snap)
        world.announce(blocks[4])
        world.simulation.run(for: .seconds(10))
        let found = try #require(world.node.chain.invalidChains.last)
        #expect(found.tip == blocks[4].hash && found.error.hash == blocks[0].hash && found.latestValid == valid.hash)
        #expect(world.node.chain.badBlocks == [blocks[0]])
    }
}
