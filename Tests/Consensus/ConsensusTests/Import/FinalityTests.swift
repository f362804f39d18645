import StarlingBlocks
import StarlingEngines
import StarlingExecution
import StarlingPrimitives
import StarlingSansIO
import StarlingStorage
import Synchronization
import Testing

@Suite("Finality, and blocks that are executed once")
struct FinalityTests {
    /// Two branches: `light` came first, and `heavy` is preferred.
    private func branches(_ node: CliqueFixture) throws -> (light: Block, heavy: Block) {
        let head = try node.head()
        let blocks = try "AB".map { try node.block(on: head, by: $0) }
        let heavy = blocks.filter { $0.header.difficulty == 2 }
        let light = blocks.filter { $0.header.difficulty == 1 }
        return (try #require(light.first), try #require(heavy.first))
    }

    @Test("a finalized block stays, whatever the rules prefer, and whoever asks")
    func finalized() throws {
        let node = try CliqueFixture(signers: "AB")
        let (light, heavy) = try branches(node)
        try node.add(light)
        #expect(try node.chain.newest(.finalized) == nil)
        try node.importer.declare(.finalized, light.hash)
        let outcome = try node.add(heavy)
        #expect(outcome.newHead == nil && outcome.imported.map(\.hash) == [heavy.hash])
        #expect(try node.head().hash == light.hash)
        #expect(node.importer.setHead(heavy.hash, now: node.now).failure?.error.reason == .finalized)
        #expect(node.importer.setHead(heavy.hash, now: node.now).failure?.error.number == 1)
        #expect(try node.chain.newest(.finalized)?.hash == light.hash && node.chain.newest(.safe)?.hash == light.hash)
    }

    @Test("a head that is set may be any block on top of the finalized one")
    func setHead() throws {
        let node = try CliqueFixture(signers: "AB")
        let genesis = try node.head()
        let (light, heavy) = try branches(node)
        try node.add(light, heavy)
        #expect(try node.head().hash == heavy.hash)
        try node.importer.declare(.finalized, genesis.hash)
        let outcome = node.importer.setHead(light.hash, now: node.now)
        #expect(outcome.newHead?.hash == light.hash && outcome.droppedBlocks == 1)
        #expect(try node.chain.canonicalHash(1) == light.hash)
        #expect(node.importer.setHead(.zero, now: node.now).failure?.error.reason == .unknownParent(.zero))
    }

    @Test("the head can be set back to an ancestor, down to the finalized block; the safe block goes back with it")
    func setBack() throws {
        let node = try CliqueFixture(signers: "AB")
        let genesis = try node.head()
        let first = try node.grow(by: "A")
        let second = try node.grow(by: "B")
        try node.importer.declare(.finalized, first.hash)
        try node.importer.declare(.safe, second.hash)
        let outcome = node.importer.setHead(first.hash, now: node.now)
        #expect(outcome.newHead?.hash == first.hash && outcome.droppedBlocks == 1)
        #expect(try node.chain.canonicalHash(2) == nil && node.chain.newest(.safe)?.hash == first.hash)
        #expect(node.importer.setHead(genesis.hash, now: node.now).failure?.error.reason == .finalized)
    }

    @Test(
        "a safe block, and one that the driver has set, hold against a branch that the rules prefer",
        arguments: [true, false])
    func decided(isSafe: Bool) throws {
        let node = try CliqueFixture(signers: "AB")
        let (light, heavy) = try branches(node)
        try node.add(light)
        var (importer, port) = (node.importer, ChainPort())
        if isSafe { try importer.declare(.safe, light.hash) } else { port.setHead(light.hash) }
        importer.forkChoice = port.forkChoice
        let outcome = importer.importBlocks([heavy], now: node.now)
        #expect(outcome.failure == nil && outcome.newHead == nil)
        #expect(importer.setHead(heavy.hash, now: node.now).newHead?.hash == heavy.hash)
    }

    @Test("only canonical blocks are declared, and never an older one than before")
    func declared() throws {
        let node = try CliqueFixture(signers: "AB")
        let genesis = try node.head()
        let (light, heavy) = try branches(node)
        try node.add(light, heavy)
        #expect(throws: ImportError.Reason.unknownParent(light.hash)) { try node.importer.declare(.safe, light.hash) }
        try node.importer.declare(.safe, heavy.hash)
        try node.importer.declare(.safe, genesis.hash)
        #expect(try node.chain.newest(.safe)?.hash == heavy.hash && node.chain.newest(.finalized) == nil)
    }

    /// Counts the transactions that it executes.
    private final class CountingExecutor: BlockExecutor {
        let count = Atomic(0)

        func apply(
            _ transaction: RecoveredTransaction, on state: inout WorldState, in context: BlockContext, gasUsed: UInt64,
            config: ChainConfig
        ) throws(ExecutionError) -> Receipt {
            count.add(1, ordering: .relaxed)
            return try TransferExecutor().apply(transaction, on: &state, in: context, gasUsed: gasUsed, config: config)
        }

        func check(
            _ transaction: RecoveredTransaction, on state: inout WorldState, in context: BlockContext,
            config: ChainConfig
        ) throws(ExecutionError) {
            try TransferExecutor().check(transaction, on: &state, in: context, config: config)
        }
    }

    @Test("a block that was judged isn't executed again when it is committed with a seal")
    func once() throws {
        let node = try CliqueFixture(signers: "AB")
        let executor = CountingExecutor()
        let importer = ChainImporter(
            chain: node.chain, config: node.genesis.config, rules: node.rules, executor: executor)
        let transfers = (0..<3).map { CliqueFixture.transfer("X", nonce: $0) }
        let block = try node.built(on: try node.head(), by: "B", transfers).block
        var known = ImportKnowledge()
        known.executions = [try importer.judge(block, known: known)]
        #expect(executor.count.load(ordering: .relaxed) == 3)
        #expect(try node.head().number == 0 && node.chain.block(block.hash) == nil)
        // Judged again by another node's request, and committed.
        _ = try importer.judge(block, known: known)
        #expect(importer.importBlocks([block], known: known, now: node.now).newHead?.hash == block.hash)
        #expect(executor.count.load(ordering: .relaxed) == 3)
        #expect(try node.balance("Q") == 3_000 && node.chain.receipts(block.hash)?.count == 3)
        // Another block is other work.
        let next = try node.built(on: try node.head(), by: "A", [CliqueFixture.transfer("X", nonce: 3)]).block
        #expect(importer.importBlocks([next], known: known, now: node.now).newHead?.hash == next.hash)
        #expect(executor.count.load(ordering: .relaxed) == 4)
    }

    @Test("what is judged: links, gas, body and results, but no seal")
    func judged() throws {
        let node = try CliqueFixture(signers: "AB")
        let block = try node.built(on: try node.head(), by: "B", [CliqueFixture.transfer("X", nonce: 0)]).block
        func fault(_ change: (inout Header) -> Void, _ body: BlockBody? = nil) -> ImportError.Reason? {
            var header = block.header
            change(&header)
            do throws(ImportError.Reason) {
                _ = try node.importer.judge(
                    Block(header: header, body: body ?? block.body), known: ImportKnowledge())
                return nil
            } catch {
                return error
            }
        }
        #expect(fault { _ in } == nil)
        #expect(fault { $0.parentHash = .zero } == .unknownParent(.zero))
        #expect(fault { $0.number = 2 } == .header(.brokenRule(.parent)))
        #expect(fault { $0.gasUsed = .max } == .header(.brokenRule(.gasUsed)))
        #expect(fault { $0.stateRoot = .zero } == .block(.stateRoot))
        #expect(fault({ _ in }, BlockBody()) == .block(.transactionsRoot))
    }
}
