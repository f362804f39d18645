import StarlingBlocks
import StarlingEngines
import StarlingEthCrypto
import StarlingEthNode
import StarlingExecution
import StarlingKeyValue
import StarlingNodeCore
import StarlingPrimitives
import StarlingRLP
import StarlingSansIO
import StarlingSimulator
import StarlingStorage
import StarlingTestChains
import Testing

/// A chain whose blocks have access lists (EIP-7928): nodes that execute nothing have its state all the same.
@Suite("A state without execution")
struct StateFollowingTests {
    private static let start = Instant(unixSeconds: 1_760_000_000)
    private static let key = Network.key("account", 0)
    private static let ether = UInt256(1_000_000_000_000_000_000)
    private static let genesis: Genesis = {
        var genesis = ListedBranch.genesis
        genesis.timestamp = start.unixSeconds - 3_600
        return genesis
    }()

    /// Blocks that set an account's balance to as many ether as their numbers.
    private static func store(_ count: UInt64) throws -> ChainStore {
        let store = ChainStore(MemoryStore())
        var parent = try GenesisState.commit(genesis, into: store, networkID: 4242).header
        var state = try WorldState(after: parent.hash, in: store)
        var blocks: [Block] = []
        var batch = WriteBatch()
        let account = key.publicKey.address
        for number in 1...count {
            var list = RLPWriter()
            list.list { accounts in
                accounts.list { fields in
                    fields.write(account)
                    for _ in 0..<2 { fields.writeEmptyList() }
                    fields.list { balances in
                        balances.list { change in
                            change.write(UInt32(0))
                            change.write(ether &* UInt256(number))
                        }
                    }
                    for _ in 0..<2 { fields.writeEmptyList() }
                }
            }
            try state.apply([AccountChange(account, balance: ether &* UInt256(number))])
            var header = Header()
            (header.parentHash, header.number, header.timestamp) = (parent.hash, number, parent.timestamp + 12)
            header.gasLimit = parent.gasLimit
            header.baseFeePerGas = GasRules.nextBaseFee(parent: parent, config: genesis.config)
            header.withdrawalsRoot = .emptyTrieRoot
            (header.blobGasUsed, header.excessBlobGas, header.parentBeaconBlockRoot) = (0, 0, .zero)
            (header.requestsHash, header.slotNumber) = (.emptyRequestsHash, number)
            header.blockAccessListHash = Keccak256.hash(list.bytes)
            header.stateRoot = try state.root()
            blocks.append(Block(header: header, body: BlockBody(withdrawals: [])))
            batch.put(accessList: list.bytes, number: number, hash: header.hash)
            parent = header
        }
        var rules = FollowRules(genesis.config)
        rules.acceptsAnyChain = true
        let importer = ChainImporter(chain: store, config: genesis.config, rules: rules, executor: nil)
        #expect(importer.importBlocks(blocks, now: start).failure == nil)
        try store.store.write(batch, durable: false)
        return store
    }

    @Test("it follows the lists that peers send, up to the head")
    func followsLists() throws {
        let simulation = Simulation(seed: 5, start: Self.start)
        let network = Network(nodes: 2, signers: 0)
        let stores = [try Self.store(300), ChainStore(MemoryStore())]
        let nodes = try stores.enumerated().map { index, store in
            let configuration = try network.follower(index, of: Self.genesis, trust: index == 0 ? .nobody : .peers)
            return try simulation.add(configuration, store: store.store)
        }
        simulation.run(for: .seconds(30))
        for (node, store) in zip(nodes, stores) {
            let head = node.chain.status.head
            #expect(try head.number == 300 && store.stateHead()?.block.hash == head.hash)
            var state = try WorldState(after: head.hash, in: store)
            let balance = try state.account(Self.key.publicKey.address)?.balance
            #expect(try balance == Self.ether &* 300 && store.verifyState() != nil)
        }
        // So the pool knows who can pay.
        for key in [Self.key, Network.key("account", 1)] {
            let transaction = TransactionTests.transfer(0, from: key, to: Address(), chainID: 4242)
            simulation.handle(.submit(transaction), at: nodes[1])
        }
        simulation.run(for: .seconds(1))
        #expect(nodes[1].chain.status.pendingCount == 1 && nodes[1].chain.status.queuedCount == 0)
        #expect(nodes[1].core.snapshot(now: simulation.now).peers.count == 1, "nobody is blamed")
    }

    @Test("lists come by snap/2 too; with them a state is brought back to a chain that has left its block")
    func listsBySnap() throws {
        let source = try ListedStore()
        var branch = try ListedBranch(seed: 1)
        try source.add(try branch.grow(280))
        var rival = branch.other(seed: 2)
        try source.add(try branch.grow(20))
        #expect(source.advance().end == .atHead)
        let simulation = Simulation(seed: 5, start: Instant(unixSeconds: branch.head.timestamp + 1_000))
        let network = Network(nodes: 2, signers: 0)
        let nodes = try [source.chain.store, MemoryStore()].enumerated().map { index, store in
            var configuration = try network.follower(
                index, of: ListedBranch.genesis, trust: index == 0 ? .nobody : .peers)
            configuration.chain.sync = index == 0 ? .full : .snap
            // Without access lists.
            if index == 0 { configuration.chain.newestEth = 70 }
            return try simulation.add(configuration, store: store)
        }
        for isLeft in [false, true] {
            if isLeft {
                simulation.crash(nodes[0])
                try source.add(try rival.grow(40))
                #expect(source.advance().end == .atHead)
                try simulation.restart(nodes[0])
            }
            simulation.run(for: .seconds(120))
            let (head, store) = (isLeft ? rival.head : branch.head, ChainStore(nodes[1].store))
            #expect(nodes[1].chain.status.head.hash == head.hash)
            #expect(try store.stateHead()?.block.hash == head.hash && store.verifyState() != nil)
        }
        let anew = nodes[1].events.filter {
            if case .stateStopped(let why)? = $0.ofChain { why.contains("restarting") } else { false }
        }
        #expect(anew.isEmpty && nodes[1].core.snapshot(now: simulation.now).peers.count == 1)
    }
}
