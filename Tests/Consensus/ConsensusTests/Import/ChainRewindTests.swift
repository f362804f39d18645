import StarlingBlocks
import StarlingEngines
import StarlingExecution
import StarlingKeyValue
import StarlingPrimitives
import StarlingStorage
import Testing

struct ChainRewindTests {
    /// A finalized chain of five blocks, which pay 1,000 wei each.
    private let node: CliqueFixture
    private let blocks: [Block]

    init() throws {
        let node = try CliqueFixture(signers: "A")
        self.node = node
        blocks = try (0..<5).map { try node.grow(by: "A", [CliqueFixture.transfer("X", nonce: $0)]) }
        try node.importer.declare(.finalized, blocks[4].hash)
        try node.importer.declare(.safe, blocks[4].hash)
    }

    @Test func eachStepLeavesAConsistentChainThatSyncsAgain() throws {
        for number: UInt64 in [3, 1, 0] {
            #expect(try ChainRewind(node.chain, to: 0).step(maxBlocks: 2) == number)
            #expect(try node.head().number == number && node.balance("Q") == UInt256(1_000 * number))
            #expect(try node.chain.newest(.safe)?.number == number && node.chain.newest(.finalized)?.number == number)
            #expect(try node.chain.stateHead()?.block.number == number && node.chain.verifyState() != nil)
        }
        #expect(try node.chain.transactionLocation(blocks[0].transactions[0].hash) == nil)
        #expect(try node.add(blocks).knownCount == 0)
        #expect(try node.balance("Q") == 5_000 && node.balance("Q", at: node.head(blocks[1].hash)) == 2_000)
    }

    @Test func blocksOfAllBranchesMustPassTheNewRules() throws {
        let side = try node.block(on: node.head(blocks[1].hash), by: "A")
        try node.add(side)
        #expect(try ChainRewind(node.chain, to: 2).step() == 2)
        var config = node.genesis.config
        config.berlinBlock = 3
        config.londonBlock = 3
        let importer = ChainImporter(chain: node.chain, config: config, rules: node.rules, executor: TransferExecutor())
        for block in [blocks[2], side] {
            #expect(try !node.chain.hasRecord(in: .states, number: 3, hash: block.hash))
            #expect(importer.importBlocks([block], now: node.now).failure?.error.cause == .sender)
        }
    }

    @Test func downloadsStartAgainAfterTheNewHead() throws {
        var trusted = TrustedChain()
        trusted.segments = [TrustedChain.Segment(top: blocks[4].id, low: 1, next: .zero, isJoined: true)]
        var batch = WriteBatch()
        batch.put(trusted)
        batch.put(firstMissing: 6, in: .bodies)
        try ChainHistory(node.chain).addGap(2...4, to: &batch)
        try node.chain.store.write(batch, durable: false)
        #expect(try ChainRewind(node.chain, to: 2).step() == 2)
        #expect(try node.chain.trustedChain().head == nil && node.chain.firstMissing(in: .bodies) == 3)
        #expect(try ChainHistory(node.chain).gaps()?.ranges == [2..<3])
    }
}
