import StarlingBlocks
import StarlingEngines
import StarlingExecution
import StarlingKeyValue
import StarlingPrimitives
import StarlingSansIO
import StarlingStorage
import Testing

@Suite("The time limit for a peer's block")
struct ImportTimeLimitTests {
    private struct Wrapper: BlockExecutor {
        let executor: any BlockExecutor

        func apply(
            _ transaction: RecoveredTransaction, on state: inout WorldState, in context: BlockContext, gasUsed: UInt64,
            config: ChainConfig
        ) throws(ExecutionError) -> Receipt {
            try executor.apply(transaction, on: &state, in: context, gasUsed: gasUsed, config: config)
        }

        func check(
            _ transaction: RecoveredTransaction, on state: inout WorldState, in context: BlockContext,
            config: ChainConfig
        ) throws(ExecutionError) {
            try executor.check(transaction, on: &state, in: context, config: config)
        }
    }

    private let node: CliqueFixture
    /// An importer on which every time limit has run out at once.
    private var importer: ChainImporter
    /// A block whose transaction has a gas limit that bounds nothing, and its descendants, by the signers in turn.
    private let branch: [Block]

    init() throws {
        node = try Self.fixture()
        var executor = EVMExecutor()
        executor.timer = { _ in { true } }
        importer = ChainImporter(chain: node.chain, config: node.genesis.config, rules: node.rules, executor: executor)
        importer.timeLimit = ImportTimeLimit(time: .seconds(4))
        let maker = try Self.fixture()
        branch = [try maker.grow(by: "A", [Self.call(gas: 100_000_000)])] + (try "BCD".map { try maker.grow(by: $0) })
    }

    private static func fixture() throws -> CliqueFixture {
        try CliqueFixture(signers: "ABCDE", fork: .prague, gasLimit: 1 << 50)
    }

    private static func call(gas: UInt64) -> Transaction {
        LegacyTransaction(nonce: 0, gasPrice: 2_000_000_000, gasLimit: gas, to: .zero)
            .signed(by: CliqueFixture.key("X"), chainID: 7)
    }

    @Test func aTimeoutIsNoVerdict() throws {
        let outcome = importer.importBlocks(Array(branch[..<2]), now: node.now)
        #expect(outcome.failure?.error.cause == .local)
        #expect(outcome.timeout?.block == branch[0].id)
        #expect(outcome.timeout?.author == CliqueFixture.address("A"))
        #expect(try !node.chain.contains(branch[0].hash))
    }

    @Test func aBlockThatGasBoundsHasNoLimit() throws {
        let block = try Self.fixture().grow(by: "A", [Self.call(gas: 60_000_000)])
        #expect(importer.importBlocks([block], now: node.now).newHead?.hash == block.hash)
    }

    @Test(arguments: [false, true]) mutating func aMajorityLiftsTheLimit(isPaused: Bool) throws {
        if isPaused { importer.timeLimit?.paused = [CliqueFixture.address("A")] }
        #expect(importer.importBlocks(Array(branch[..<3]), now: node.now).newHead?.hash == branch[2].hash)
        #expect(try node.chain.receipts(branch[0].hash)?.count == 1)
    }

    @Test mutating func aRetryNeedsDescendantsWithValidSeals() throws {
        let retries = [branch[0].hash: Duration.seconds(16)]
        importer.timeLimit?.retries = retries
        for signer in "EDC" { try node.grow(by: signer) }
        var forged = [branch[0]]
        for letter in "UVWXYZ" {
            var header = try #require(forged.last).header
            header.parentHash = header.hash
            header.number += 1
            header.timestamp += 1
            forged.append(
                Block(header: CliqueHeader.sealed(header, with: CliqueFixture.key(letter)), body: branch[1].body))
        }
        #expect(importer.importBlocks(forged, now: node.now).timeout?.time == .zero)
    }

    @Test(arguments: [false, true]) func onlyARetryYieldsToOtherWork(isRetry: Bool) {
        var executor = EVMExecutor()
        executor.timer = { time in { time == .zero } }
        var importer = ChainImporter(
            chain: node.chain, config: node.genesis.config, rules: node.rules, executor: executor)
        importer.timeLimit = ImportTimeLimit(time: .seconds(4))
        importer.timeLimit?.isOtherWorkWaiting = { true }
        if isRetry { importer.timeLimit?.retries[branch[0].hash] = .seconds(16) }
        let outcome = importer.importBlocks([branch[0]], now: node.now)
        #expect(outcome.timeout?.time == (isRetry ? .seconds(16) : nil))
        #expect((outcome.newHead == nil) == isRetry)
    }

    @Test func theLimitReachesAWrappedEVM() throws {
        let wrapper = Wrapper(executor: try #require(importer.executor))
        var wrapped = ChainImporter(
            chain: node.chain, config: node.genesis.config, rules: node.rules, executor: wrapper)
        wrapped.timeLimit = importer.timeLimit
        #expect(wrapped.importBlocks([branch[0]], now: node.now).timeout?.block == branch[0].id)
    }

    @Test(arguments: [2, 3]) func aBlockThatJoinedUnexecutedLeavesTheChainUnlessAMajorityBuiltOnIt(count: Int) throws {
        let keeper = ChainImporter(chain: node.chain, config: node.genesis.config, rules: node.rules, executor: nil)
        #expect(keeper.importBlocks(Array(branch[..<count]), now: node.now).failure == nil)
        let advance = importer.advanceState(now: node.now)
        #expect(advance.end == .atHead)
        #expect((advance.outcome.timeout == nil) == (count == 3))
        #expect(try node.head().number == (count == 3 ? 3 : 0))
        #expect(importer.importBlocks(branch, now: node.now).newHead?.hash == branch[3].hash)
        #expect(try node.chain.stateHead()?.block == branch[3].id)
    }
}
