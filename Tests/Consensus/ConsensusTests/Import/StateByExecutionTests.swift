import StarlingBlocks
import StarlingEngines
import StarlingExecution
import StarlingKeyValue
import StarlingPrimitives
import StarlingSansIO
import StarlingStorage
import Testing

/// Blocks were stored without execution, and an executor catches up with them.
@Suite("A state that is behind the chain, with an executor")
struct StateByExecutionTests {
    private let node: CliqueFixture

    init() throws { node = try CliqueFixture(signers: "ABC") }

    /// Adds blocks as a node does that has no state.
    private func keep(_ blocks: [Block]) {
        let importer = ChainImporter(
            chain: node.chain, config: node.genesis.config, rules: node.rules, executor: nil)
        #expect(importer.importBlocks(blocks, now: node.now).failure == nil)
    }

    /// A chain with a transfer in each block, made on a node of its own.
    private func blocks(_ count: Int, on base: [Block] = [], from sender: Character = "X") throws -> [Block] {
        let maker = try CliqueFixture(signers: "ABC")
        try maker.add(base)
        let letters = Array("ABC")
        return try (0..<count).map { index in
            let transfer = CliqueFixture.transfer(sender, nonce: UInt64(index))
            return try maker.grow(by: letters[(base.count + index) % 3], [transfer])
        }
    }

    private func catchUp() -> [StateAdvance] {
        var advances: [StateAdvance] = []
        while advances.last.map({ $0.end == .limit }) ?? true {
            advances.append(node.importer.advanceState(now: node.now))
        }
        return advances
    }

    @Test func oldBlocksAreExecutedAndThenNewOnesAtOnce() throws {
        let blocks = try blocks(72)
        keep(Array(blocks[..<70]))
        // A block that comes meanwhile joins the chain as it is.
        try node.add(blocks[70])
        #expect(try node.head().number == 71 && node.chain.receipts(blocks[70].hash) == nil)
        #expect(try node.chain.stateHead()?.block.number == 0)
        let advances = catchUp()
        #expect(advances.count == 2 && advances.last?.end == .atHead)
        #expect(try node.balance("Q") == 71_000 && node.chain.verifyState() != nil)
        for block in blocks[..<71] { #expect(try node.chain.receipts(block.hash)?.count == 1) }
        try node.add(blocks[71])
        #expect(try node.chain.stateHead()?.block.number == 72 && node.chain.receipts(blocks[71].hash)?.count == 1)
    }

    @Test("a reorganization meanwhile")
    func reorganization() throws {
        let base = try blocks(4)
        try node.add(base + (try blocks(2, on: base, from: "Y")))
        let better = try blocks(9, on: base, from: "Z")
        keep(better)
        #expect(try node.chain.stateHead()?.block.hash != node.head().hash)
        #expect(catchUp().last?.end == .atHead)
        #expect(try node.chain.stateHead()?.block.hash == better.last?.hash && node.balance("Q") == 13_000)
        #expect(try node.chain.verifyState() != nil)
    }

    /// A sealed block with a wrong state root, and one on top of it.
    private func invalid() throws -> [Block] {
        let bad = try node.block(on: try node.head(), by: "C") { $0.stateRoot = .emptyListHash }
        keep([bad])
        let child = try node.block(on: try node.head(bad.hash), by: "A")
        keep([child])
        return [bad, child]
    }

    @Test("the chain leaves an invalid block, which is refused from then on")
    func invalidBlock() throws {
        let base = try blocks(5)
        keep(base)
        let bad = try invalid()
        #expect(try node.head().number == 7)
        let advance = try #require(catchUp().last)
        #expect(advance.end == .atHead && advance.block?.hash == base[4].hash)
        #expect(advance.outcome.newHead?.hash == base[4].hash && advance.outcome.droppedBlocks == 2)
        #expect(advance.outcome.failure?.error.reason == .block(.stateRoot))
        #expect(try node.head().hash == base[4].hash)
        for block in bad { #expect(try !node.chain.contains(block.hash)) }
        let outcome = node.importer.importBlocks(bad, now: node.now)
        #expect(outcome.failure?.error.reason == .block(.stateRoot) && outcome.failure?.error.cause == .sender)
        try node.add(try blocks(6)[5])
    }

    @Test func aFinalInvalidBlockStays() throws {
        let base = try blocks(5)
        keep(base)
        let bad = try invalid()
        try node.importer.declare(.finalized, bad[0].hash)
        for _ in 0..<2 {
            guard case .failed(let error)? = catchUp().last?.end else { throw TestFailure() }
            #expect(error.hash == bad[0].hash && error.reason == .block(.stateRoot))
        }
        #expect(try node.head().hash == bad[1].hash && node.chain.stateHead()?.block.hash == base[4].hash)
    }

    private struct TestFailure: Error {}
}
