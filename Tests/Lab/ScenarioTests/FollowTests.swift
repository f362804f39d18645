import StarlingBlocks
import StarlingDevP2P
import StarlingEngines
import StarlingEthNode
import StarlingExecution
import StarlingKeyValue
import StarlingNodeCore
import StarlingPrimitives
import StarlingSansIO
import StarlingSimulator
import StarlingStorage
import StarlingTrie
import Testing

/// Nodes on a chain whose headers anybody can make, as after the merge.
@Suite("Following a chain without checking seals")
struct FollowTests {
    static let start = Instant(unixSeconds: 1_760_000_000)
    static let genesis: Genesis = {
        var genesis = Genesis.devnet(chainID: 4242)
        genesis.config.clique = nil
        genesis.extraData = []
        genesis.difficulty = .zero
        genesis.timestamp = start.unixSeconds - 100_000
        return genesis
    }()

    /// A few transactions for bodies that nobody executes.
    private static let transactions = (0..<8 as Range<UInt64>).map {
        TransactionTests.transfer($0, from: Network.key("account", 0), to: Address(), chainID: 4242)
    }

    /// A store with the genesis block and blocks that `salt` distinguishes from those of other chains.
    ///
    /// - Parameter hasTransactions: whether each block has one.
    static func store(
        _ count: Int, salt: UInt8 = 0, sharing shared: Int = 0, hasTransactions: Bool = false
    ) throws -> ChainStore {
        let store = ChainStore(MemoryStore())
        try GenesisState.commit(genesis, into: store)
        var rules = FollowRules(genesis.config)
        rules.acceptsAnyChain = true
        let importer = ChainImporter(chain: store, config: genesis.config, rules: rules, executor: nil)
        var parent = try #require(try store.head()).header
        var blocks: [Block] = []
        for index in 0..<count {
            var header = Header()
            header.parentHash = parent.hash
            header.number = parent.number + 1
            header.timestamp = parent.timestamp + 12
            header.gasLimit = parent.gasLimit
            header.baseFeePerGas = GasRules.nextBaseFee(parent: parent, config: genesis.config)
            header.extraData = index < shared ? [] : [salt]
            let body = BlockBody(transactions: hasTransactions ? [transactions[index % transactions.count]] : [])
            header.transactionsRoot = OrderedTrie.root(of: body.transactions.map(\.encoded))
            blocks.append(Block(header: header, body: body))
            parent = header
        }
        let outcome = importer.importBlocks(blocks, now: start)
        #expect(outcome.failure == nil)
        return store
    }

    struct Chain {
        let simulation = Simulation(seed: 5, start: FollowTests.start)
        private let network = Network(nodes: 8, signers: 0)

        @discardableResult
        func add(
            _ trust: TrustSource, _ store: ChainStore, _ change: (inout EthConfiguration) -> Void = { _ in }
        ) throws -> SimulatedNode {
            var configuration = try network.follower(simulation.nodes.count, of: genesis, trust: trust)
            change(&configuration.chain)
            return try simulation.add(configuration, store: store.store)
        }
    }

    @Test("the chain of a trusted block is downloaded up to it, whatever others offer")
    func trustedBlock() throws {
        let truth = try Self.store(1_300)
        let chain = Chain()
        try chain.add(.nobody, truth)
        try chain.add(.nobody, try Self.store(1_500, salt: 1, sharing: 700))
        let trusted = try #require(try truth.canonicalHash(1_200))
        let node = try chain.add(.block(trusted), try Self.store(0))
        chain.simulation.run(for: .seconds(60))
        #expect(node.chain.status.head.hash == trusted)
        #expect(node.events.contains { if case .trustedHead(1_200, trusted)? = $0.ofChain { true } else { false } })
        #expect(node.core.snapshot(now: chain.simulation.now).peers.count == 2, "nobody is blamed")
    }

    @Test func theSearchSurvivesARestart() throws {
        let truth = try Self.store(3_000)
        let chain = Chain()
        try chain.add(.nobody, truth)
        let trusted = try #require(try truth.head()).hash
        let node = try chain.add(.block(trusted), try Self.store(0))
        while try node.chain.chainStore.trustedChain().unfinished == nil {
            chain.simulation.run(for: .milliseconds(5))
        }
        let before = try #require(try node.chain.chainStore.trustedChain().unfinished)
        chain.simulation.crash(node)
        chain.simulation.run(for: .seconds(1))
        try chain.simulation.restart(node)
        #expect(try node.chain.chainStore.trustedChain().unfinished == before)
        chain.simulation.run(for: .seconds(90))
        #expect(node.chain.status.head.hash == trusted)
    }

    @Test("most peers' word is followed, and a chain that they leave is left")
    func mostPeers() throws {
        let chain = Chain()
        for _ in 0..<2 { try chain.add(.nobody, try Self.store(400, sharing: 300)) }
        try chain.add(.nobody, try Self.store(420, salt: 1, sharing: 300))
        // This node was on the other branch.
        let node = try chain.add(.peers, try Self.store(350, salt: 1, sharing: 300))
        chain.simulation.run(for: .seconds(60))
        let truth = try #require(try chain.simulation.nodes[0].chain.chainStore.head())
        #expect(node.chain.status.head.hash == truth.hash)
    }

    @Test("blocks that a consensus client hands over are used as they are; only their ancestors are fetched")
    func handedBlocks() throws {
        let truth = try Self.store(1_300, sharing: 1_288)
        let chain = Chain()
        // The peer doesn't have the last ten.
        try chain.add(.nobody, try Self.store(1_290, sharing: 1_288))
        let node = try chain.add(.nobody, try Self.store(0))
        func follow(_ numbers: ClosedRange<UInt64>, _ store: ChainStore = truth) throws {
            let blocks = try numbers.map { number in
                HandedBlock(try #require(try store.canonicalHash(number).flatMap { try store.block($0) }))
            }
            let command = ChainCommand.follow(try #require(blocks.last).block.hash, blocks, ReplyTo { _ in })
            chain.simulation.handle(.command(EthNode.builtIn[0], command), at: node)
        }
        chain.simulation.run(for: .seconds(5))
        for top in UInt64(1_291)...1_300 {
            try follow(1_291...top)
            chain.simulation.run(for: .seconds(1))
        }
        chain.simulation.run(for: .seconds(30))
        #expect(try node.chain.status.head.hash == truth.canonicalHash(1_300))
        #expect(node.core.snapshot(now: chain.simulation.now).peers.count == 1, "nobody is blamed")

        // A shorter branch is followed too, because the client says so.
        try follow(1_289...1_295, try Self.store(1_295, salt: 9, sharing: 1_288))
        chain.simulation.run(for: .seconds(10))
        #expect(node.chain.status.head.number == 1_295)
    }

    @Test func withoutAWordNothingIsDownloaded() throws {
        let chain = Chain()
        try chain.add(.nobody, try Self.store(100))
        let node = try chain.add(.nobody, try Self.store(0))
        chain.simulation.run(for: .seconds(30))
        #expect(node.chain.status.head.number == 0 && node.core.status.peerCount == 1)
    }

    @Test("a node without execution gets the receipts of the chain from others")
    func receipts() throws {
        let network = Network(nodes: 2, signers: 1)
        let simulation = Simulation(seed: 6)
        let signer = try simulation.add(try network.configuration(0))
        // Its merge is far away.
        var genesis = network.genesis
        genesis.config.terminalTotalDifficulty = .max
        let follower = try simulation.add(try network.follower(1, of: genesis, trust: .peers))
        for nonce in UInt64(0)..<40 {
            let transaction = TransactionTests.transfer(
                nonce, from: network.accounts[0], to: Address(), chainID: 4242)
            simulation.handle(.submit(transaction), at: signer)
            simulation.run(for: .seconds(1))
        }
        simulation.run(for: .seconds(40))
        let store = follower.chain.chainStore
        let head = follower.chain.status.head
        #expect(head.number > 20 && head.number + 15 > signer.chain.status.head.number)
        var count = 0
        for number in 1...head.number {
            let hash = try #require(try store.canonicalHash(number))
            let receipts = try #require(try store.receipts(hash), "block \(number)")
            #expect(receipts == (try signer.chain.chainStore.receipts(hash)))
            count += receipts.count
        }
        #expect(count == 40)
        #expect(follower.core.snapshot(now: simulation.now).peers.count == 1)
    }
}
