import StarlingBlocks
import StarlingEngines
import StarlingEthCrypto
import StarlingExecution
import StarlingPrimitives
import StarlingSansIO
import StarlingStorage
import StarlingTestChains
import Testing

/// Executes transfers, and fails at those of some senders.
private struct Failing: BlockExecutor {
    let senders: [Address]

    func apply(
        _ transaction: RecoveredTransaction, on state: inout WorldState, in context: BlockContext,
        gasUsed: UInt64, config: ChainConfig
    ) throws(ExecutionError) -> Receipt {
        guard !senders.contains(transaction.sender) else { throw .executorFailed("no program answers") }
        return try TransferExecutor().apply(transaction, on: &state, in: context, gasUsed: gasUsed, config: config)
    }

    func check(
        _ transaction: RecoveredTransaction, on state: inout WorldState, in context: BlockContext, config: ChainConfig
    ) throws(ExecutionError) {}
}

/// The tests that don't need an executor of their own also run on `TestFork.selected`.
struct BuilderTests {
    private let fork: Fork? = TestFork.selected

    @Test("what the executor fails at is left out, and blocks go on")
    func failures() throws {
        func built(_ failing: String, period: UInt64 = 1) throws -> BuiltBlock {
            let node = try CliqueFixture(signers: "A", period: period)
            let executor = Failing(senders: failing.map(CliqueFixture.address))
            let builder = BlockBuilder(chain: node.chain, config: node.genesis.config, executor: executor)
            var random = NodeRandom(seed: 1)
            let plan = try #require(
                try node.rules.plan(
                    after: try node.head(), chain: node.chain, signer: CliqueFixture.address("A"), now: node.now,
                    random: &random))
            let transactions = try "XY".map {
                try RecoveredTransaction(recovering: CliqueFixture.transfer($0, nonce: 0))
            }
            return try builder.build(
                on: try node.head(), transactions: transactions, plan: plan, key: CliqueFixture.key("A"))
        }
        #expect(try built("X").block.transactions.count == 1)
        #expect(try built("XY").block.transactions.isEmpty)
        // On demand there is no empty block, and the reason is told.
        #expect(throws: BuildError.execution(.executorFailed("no program answers"))) { try built("XY", period: 0) }
    }

    @Test("a cancelled builder executes no more transactions")
    func cancelled() throws {
        let node = try CliqueFixture(signers: "A", fork: fork)
        var builder = node.builder
        builder.isCancelled = { true }
        var random = NodeRandom(seed: 1)
        let plan = try #require(
            try node.rules.plan(
                after: try node.head(), chain: node.chain, signer: CliqueFixture.address("A"), now: node.now,
                random: &random))
        let transfer = try RecoveredTransaction(recovering: CliqueFixture.transfer("X", nonce: 0))
        let built = try builder.build(
            on: try node.head(), transactions: [transfer], plan: plan, key: CliqueFixture.key("A"))
        #expect(built.block.transactions.isEmpty && built.skipped.isEmpty)
    }

    @Test("takes what can be executed, in its order, and says why not the rest")
    func skips() throws {
        let node = try CliqueFixture(signers: "AB", fork: fork)
        let poor = CliqueFixture.transfer("P", nonce: 0)
        // The EVM refuses a creation only for another reason, such as its nonce.
        let creation = LegacyTransaction(
            nonce: fork == nil ? 0 : 1, gasPrice: 2_000_000_000, gasLimit: 100_000, to: nil
        )
        .signed(by: CliqueFixture.key("Z"), chainID: 7)
        let foreign = LegacyTransaction(nonce: 0, gasPrice: 2_000_000_000, gasLimit: 21_000, to: Address())
            .signed(by: CliqueFixture.key("Z"), chainID: 8)
        let x = (0..<3).map { CliqueFixture.transfer("X", nonce: $0) }
        let y = CliqueFixture.transfer("Y", nonce: 0)
        let offered = [poor, x[0], x[2], creation, y, x[1], foreign, x[0]]
        let built = try node.built(on: try node.head(), by: "B", offered)
        #expect(built.block.transactions == [x[0], y, x[1]])
        #expect(built.skipped.map(\.transaction) == [poor, x[2], creation, foreign, x[0]])
        let reasons = built.skipped.map(\.error)
        guard case .insufficientFunds = reasons[0] else {
            Issue.record("\(reasons[0])")
            return
        }
        #expect(reasons[1] == .nonceTooHigh(expected: 1, found: 2))
        #expect(reasons[2] == (fork == nil ? .contractCreation : .nonceTooHigh(expected: 0, found: 1)))
        #expect(reasons[3] == .invalidTransaction(.wrongChainID(expected: 7, found: 8)))
        #expect(reasons[4] == .nonceTooLow(expected: 2, found: 0))
        #expect(built.receipts.map(\.cumulativeGasUsed) == [21_000, 42_000, 63_000])
        try node.add(built.block)
        #expect(try node.chain.receipts(built.block.hash) == built.receipts)
    }

    @Test("a block is full when no transaction fits, and a transaction too large for the rest doesn't end it")
    func full() throws {
        let node = try CliqueFixture(signers: "AB", fork: fork)
        let parent = try node.head()
        let limit = GasRules.nextGasLimit(parent: parent.header, desired: 30_000_000, config: node.genesis.config)
        let count = Int(limit / 21_000)
        let big = LegacyTransaction(nonce: 0, gasPrice: 2_000_000_000, gasLimit: limit, to: Address())
            .signed(by: CliqueFixture.key("Z"), chainID: 7)
        let many = (0..<UInt64(count + 5)).map { CliqueFixture.transfer("X", nonce: $0, value: 1) }
        let built = try node.built(on: parent, by: "B", [many[0], big] + many[1...])
        #expect(built.block.transactions.count == count)
        // From Amsterdam on, a cheaper transaction than these might still fit, so they are tried.
        let hasCapacity = limit % 21_000 >= (fork ?? .istanbul).minTransactionGas
        #expect(built.skipped.map(\.transaction) == [big] + (hasCapacity ? many[count...] : []))
        #expect(built.block.header.gasUsed == UInt64(count) * 21_000)
        try node.add(built.block)
    }

    @Test("gas limits move towards the target, base fees follow the use")
    func headers() throws {
        let node = try CliqueFixture(signers: "A", isLondon: true, fork: fork)
        var last = try node.head().header
        for _ in 0..<3 {
            let block = try node.grow(by: "A")
            #expect(block.header.gasLimit > last.gasLimit)
            #expect(try #require(block.header.baseFeePerGas) < (try #require(last.baseFeePerGas)))
            last = block.header
        }
        var builder = node.builder
        builder.targetGasLimit = 5000
        var random = NodeRandom(seed: 1)
        let key = CliqueFixture.key("A")
        let plan = try #require(
            try node.rules.plan(
                after: try node.head(), chain: node.chain, signer: key.publicKey.address, vanity: [], now: node.now,
                random: &random))
        let lower = try builder.build(on: try node.head(), transactions: [], plan: plan, key: key)
        #expect(lower.block.header.gasLimit < last.gasLimit)
        try node.add(lower.block)
        #expect(throws: BuildError.otherParent) {
            try builder.build(on: try node.head(), transactions: [], plan: plan, key: key)
        }
    }

    @Test("a chain of period 0 makes no empty blocks")
    func periodZero() throws {
        let node = try CliqueFixture(signers: "A", period: 0, fork: fork)
        #expect(throws: BuildError.nothingToSeal) { try node.built(on: try node.head(), by: "A") }
        #expect(throws: BuildError.nothingToSeal) {
            try node.built(on: try node.head(), by: "A", [CliqueFixture.transfer("P", nonce: 0)])
        }
        try node.add(try node.built(on: try node.head(), by: "A", [CliqueFixture.transfer("X", nonce: 0)]).block)
        #expect(try node.head().number == 1)
        // Several in one second.
        try node.add(
            try node.built(
                on: try node.head(), by: "A", [CliqueFixture.transfer("X", nonce: 1)],
                at: Instant(unixSeconds: try node.head().timestamp)
            ).block)
        #expect(try node.head().number == 2)
    }

    @Test("the header has the fields of its fork; blocks of Amsterdam can't be built")
    func forks() throws {
        let node = try CliqueFixture(signers: "A", isLondon: true)
        var config = node.genesis.config
        config.shanghaiTime = 0
        func build(_ config: ChainConfig) throws -> BuiltBlock {
            let builder = BlockBuilder(
                chain: node.chain, config: config, executor: TransferExecutor())
            var random = NodeRandom(seed: 1)
            let key = CliqueFixture.key("A")
            let plan = try #require(
                try node.rules.plan(
                    after: try node.head(), chain: node.chain, signer: key.publicKey.address, vanity: [],
                    now: node.now, random: &random))
            return try builder.build(on: try node.head(), transactions: [], plan: plan, key: key)
        }
        let shanghai = try build(config)
        #expect(shanghai.block.header.withdrawalsRoot == .emptyTrieRoot)
        #expect(BodyRules.brokenRule(of: shanghai.block.body, header: shanghai.block.header) == nil)
        config.cancunTime = 0
        config.blobSchedule = ["cancun": BlobParameters(target: 3, max: 6, baseFeeUpdateFraction: 3_338_477)]
        // The chain has none of the contracts that blocks call, so no EVM is needed.
        let cancun = try build(config).block.header
        #expect(cancun.blobGasUsed == 0 && cancun.excessBlobGas == 0 && cancun.parentBeaconBlockRoot == .zero)
        try HeaderRules.checkForkFields(cancun, config: config)
        config.pragueTime = 0
        #expect(try build(config).block.header.requestsHash != nil)
        // With the contracts for requests named, the chain must have them.
        config.depositContractAddress = Address()
        config.withdrawalRequestContractAddress = SystemContracts.withdrawals
        config.consolidationRequestContractAddress = SystemContracts.consolidations
        #expect(throws: BuildError.execution(.systemContract(SystemContracts.withdrawals))) { try build(config) }
        config.amsterdamTime = 0
        #expect(throws: BuildError.unsupportedFork(.amsterdam)) { try build(config) }
    }

    @Test func aDraftsTransactionsAreIncludedInOrderOrNamed() throws {
        let node = try CliqueFixture(signers: "A", fork: fork)
        let builder = node.builder
        let (head, pooled) = try (node.head(), RecoveredTransaction(recovering: CliqueFixture.transfer("Z", nonce: 0)))
        func build(_ chosen: [Transaction], skipping: Bool = false) throws(BuildError) -> [Transaction] {
            var draft = BlockDraft(parent: head.hash, timestamp: head.timestamp + 1, author: Address())
            draft.transactions = chosen
            draft.allowsSkipping = skipping
            return try builder.build(on: head, transactions: [pooled], draft: draft).block.transactions
        }
        let (first, second) = (CliqueFixture.transfer("Y", nonce: 0), CliqueFixture.transfer("X", nonce: 0))
        for chosen in [[first, second], [second, first], []] { #expect(try build(chosen) == chosen) }
        for invalid in [first, CliqueFixture.transfer("X", nonce: 1), CliqueFixture.transfer("P", nonce: 0)] {
            let error = #expect(throws: BuildError.self) { try build([first, invalid, second]) }
            #expect(error?.description.hasPrefix("can't include transaction 1, \(invalid.hash): ") == true)
            #expect(try build([first, invalid, second], skipping: true) == [first, second])
        }
    }
}
