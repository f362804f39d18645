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

@Suite("The access lists of executed blocks")
struct AccessListImportTests {
    private let chain = ChainStore(MemoryStore())
    private let config: ChainConfig
    private let now = Instant(unixSeconds: 2_000_000_000)

    init() {
        var config = ListedBranch.genesis.config
        config.blobSchedule["cancun"] = BlobParameters(target: 3, max: 6, baseFeeUpdateFraction: 3_338_477)
        self.config = config
    }

    /// An empty block, whose list has the six system contracts.
    private func block(gasLimit: UInt64) throws -> Block {
        var genesis = ListedBranch.genesis
        genesis.gasLimit = gasLimit
        let contracts = [
            SystemContracts.withdrawals, SystemContracts.consolidations, SystemContracts.builderDeposits,
            SystemContracts.builderExits,
        ]
        genesis.setAlloc(
            contracts.map { GenesisAllocation(address: $0, account: GenesisAccount(balance: 1, code: [0])) })
        try GenesisState.commit(genesis, into: chain)
        let head = try #require(try chain.head())
        var draft = BlockDraft(parent: head.hash, timestamp: head.timestamp + 12, author: .zero)
        draft.difficulty = .zero
        return try BlockBuilder(chain: chain, config: config, executor: EVMExecutor(), targetGasLimit: gasLimit)
            .build(on: head, transactions: [], draft: draft).block
    }

    private func importer(_ executor: EVMExecutor?) -> ChainImporter {
        var rules = FollowRules(config)
        rules.acceptsAnyChain = true
        return ChainImporter(chain: chain, config: config, rules: rules, executor: executor)
    }

    @Test func aStateThatCatchesUpStoresThem() throws {
        let block = try block(gasLimit: 12_000)
        #expect(importer(nil).importBlocks([block], now: now).failure == nil)
        #expect(importer(EVMExecutor()).advanceState(now: now).end == .atHead)
        let list = try #require(try chain.encodedAccessList(block.hash))
        #expect(Keccak256.hash(list) == block.header.blockAccessListHash)
    }

    @Test func theGasLimitBoundsTheirSize() throws {
        let block = try block(gasLimit: 11_999)
        let error = try #require(importer(EVMExecutor()).importBlocks([block], now: now).failure?.error)
        #expect("\(error)".contains("one item for each 2,000 gas") && error.cause == .sender)
    }
}
