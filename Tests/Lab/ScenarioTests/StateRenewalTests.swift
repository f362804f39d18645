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
import StarlingSimulator
import StarlingStorage
import Testing

/// A chain that a node doesn't execute, and whose blocks have no access lists: only peers can send its states.
@Suite("A state that can't follow its chain")
struct StateRenewalTests {
    private static let start = FollowTests.start
    private static let genesis: Genesis = {
        var genesis = FollowTests.genesis
        genesis.setAlloc(
            (0..<200).map { GenesisAllocation(address: account($0), account: GenesisAccount(balance: 1)) })
        return genesis
    }()

    private static func account(_ number: UInt64) -> Address {
        Address(lastBytesOf: Keccak256.hash([UInt8(number % 200)]))
    }

    /// Adds blocks. Each of the last 140 sets an account's balance to the block's number.
    private static func extend(_ store: ChainStore, by count: UInt64) throws {
        var parent = try #require(try store.head()).header
        let last = parent.number + count
        var blocks: [Block] = []
        for number in parent.number + 1...last {
            var header = Header()
            (header.parentHash, header.number, header.timestamp) = (parent.hash, number, parent.timestamp + 12)
            header.gasLimit = parent.gasLimit
            header.baseFeePerGas = GasRules.nextBaseFee(parent: parent, config: genesis.config)
            var batch = WriteBatch()
            if number + 140 > last {
                var state = try WorldState(after: parent.hash, in: store)
                try state.apply([AccountChange(account(number), balance: UInt256(number))])
                let diff = try state.commit()
                header.stateRoot = diff.root
                let block = BlockID(number: number, hash: header.hash)
                try store.put(diff, after: block, parent: parent.hash, isHead: true, into: &batch)
            } else {
                header.stateRoot = parent.stateRoot
                batch.finishState(after: BlockID(number: number, hash: header.hash), root: header.stateRoot)
            }
            try store.store.write(batch, durable: false)
            blocks.append(Block(header: header, body: BlockBody()))
            parent = header
        }
        var rules = FollowRules(genesis.config)
        rules.acceptsAnyChain = true
        let importer = ChainImporter(chain: store, config: genesis.config, rules: rules, executor: nil)
        #expect(importer.importBlocks(blocks, now: start).failure == nil)
    }

    @Test("it is fetched from a block that peers still have, and again after 1,024 blocks")
    func isRenewed() throws {
        let simulation = Simulation(seed: 5, start: Self.start)
        let network = Network(nodes: 2, signers: 0)
        let source = ChainStore(MemoryStore())
        try GenesisState.commit(Self.genesis, into: source, networkID: 4242)
        try Self.extend(source, by: 1_300)
        let nodes = try [source, ChainStore(MemoryStore())].enumerated().map { index, store in
            var configuration = try network.follower(index, of: Self.genesis, trust: index == 0 ? .nobody : .peers)
            configuration.chain.sync = index == 0 ? .full : .snap
            return try simulation.add(configuration, store: store.store)
        }
        var asked: [Hash32] = []
        simulation.inputObserver = { node, input, _ in
            guard node === nodes[0], case .connection(_, let events) = input else { return }
            for case .message(let place, let id, let payload) in events
            where node.core.localHello.capabilities[place].name.name == "snap" {
                if case .request(_, .accounts(let root, _, _, _))? = try? SnapMessage(
                    id: id, payload: payload[...], version: 1), asked.last != root
                {
                    asked.append(root)
                }
            }
        }
        for number in [1_300, 2_340] as [UInt64] {
            if try #require(try source.head()).number < number {
                simulation.crash(nodes[0])
                try Self.extend(source, by: number - 1_300)
                try simulation.restart(nodes[0])
            }
            simulation.run(for: .seconds(60))
            let chain = ChainStore(nodes[1].store)
            let state = try #require(try chain.stateHead()).block
            #expect(state.number == number - 8 && nodes[1].chain.status.head.number == number)
            #expect(try chain.verifyState() != nil)
            var world = try WorldState(after: state.hash, in: chain)
            #expect(try world.account(Self.account(state.number))?.balance == UInt256(state.number))
        }
        // The second time only what had changed was fetched.
        #expect(try asked == [source.header(number: 1_292)?.stateRoot])
        #expect(nodes[1].core.snapshot(now: simulation.now).peers.count == 1, "nobody is blamed")
    }
}
