import StarlingBlocks
import StarlingEngines
import StarlingEthCrypto
import StarlingExecution
import StarlingKeyValue
import StarlingPrimitives
import StarlingSansIO
import StarlingStorage
import StarlingTestChains
import Testing

@testable import StarlingGenesis

/// What the devnet, clusters and `starling genesis new` begin with.
@Suite("The rules of new chains")
struct NewChainTests {
    @Test("London's are those of earlier releases, whose chains go on")
    func london() {
        #expect(NetworkDefinition.devnet(from: .london).genesis == NetworkDefinition.devnet().genesis)
        #expect(Fork.newest == .osaka && Fork(name: "Cancun") == .cancun)
        #expect(Fork(name: "frontier") == nil && Fork(name: "paris") == nil)
    }

    private static let qbft: Genesis = {
        var genesis = Genesis.devnet()
        QBFT.configure(&genesis, producers: [DevAccounts.signer(0)], period: 1)
        return genesis
    }()
    private static let lottery: Genesis = {
        var genesis = Genesis.devnet()
        (genesis.config.clique, genesis.config.sections["lottery"]) = (nil, ["period": 1])
        return genesis
    }()

    @Test("a genesis file has them; only chains that call system contracts have these", arguments: Fork.ofNewChains)
    func files(_ fork: Fork) throws {
        for (index, start) in [Genesis.devnet(), Self.qbft, Self.lottery].enumerated() {
            var genesis = start
            genesis.begin(with: fork)
            #expect(genesis.config.fork(number: 0, time: 0) == fork)
            let read = try GenesisFile.parse(Array(GenesisFile.json(genesis).utf8), file: "genesis")
            #expect(read.genesis == genesis && read.notes.isEmpty)
            let hasContracts = index == 2 && fork >= .cancun
            #expect(genesis.alloc.count { !$0.account.code.isEmpty } == (hasContracts ? 4 : 0))
        }
    }

    /// PUSH0 came with Shanghai, and compilers of today write it.
    @Test("contracts run on Clique by the rules of the fork", arguments: Fork.ofNewChains)
    func contracts(_ fork: Fork) throws {
        let genesis = NetworkDefinition.devnet(from: fork).genesis
        let rules = try #require(CliqueRules(chainConfig: genesis.config))
        let stores = [ChainStore(MemoryStore()), ChainStore(MemoryStore())]
        for store in stores { try GenesisState.commit(genesis, into: store) }
        let builder = BlockBuilder(chain: stores[0], config: genesis.config, executor: EVMExecutor())
        let creation = LegacyTransaction(
            nonce: 0, gasPrice: 2_000_000_000, gasLimit: 100_000, to: nil, data: [0x5f, 0x5f, 0xf3]
        ).signed(by: DevAccounts.key(0), chainID: genesis.config.chainID)
        var random = NodeRandom(seed: 1)
        let (key, now) = (DevAccounts.signerKey(0), Instant(unixSeconds: 1_000))
        let parent = try #require(try stores[0].head())
        let plan = try rules.plan(
            after: parent, chain: stores[0], signer: key.publicKey.address, vanity: [], proposals: [], now: now,
            random: &random)
        let built = try builder.build(
            on: parent, transactions: [try RecoveredTransaction(recovering: creation)], plan: try #require(plan),
            key: key)
        #expect(built.receipts.map(\.status) == [fork >= .shanghai ? .succeeded : .failed])
        for store in stores {
            let importer = ChainImporter(chain: store, config: genesis.config, rules: rules, executor: EVMExecutor())
            let outcome = importer.importBlocks([built.block], now: now)
            #expect(outcome.failure == nil && outcome.newHead?.hash == built.block.hash)
        }
        guard fork >= .shanghai else { return }
        // Nobody may pay himself.
        var header = built.block.header
        header.withdrawalsRoot = Hash32(hex: String(repeating: "11", count: 32))
        #expect(throws: ConsensusError.brokenRule(.noWithdrawals)) {
            try rules.verify(CliqueHeader.sealed(header, with: key), parent: parent, chain: stores[1], now: now)
        }
    }
}
