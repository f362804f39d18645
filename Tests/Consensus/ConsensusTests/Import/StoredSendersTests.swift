import StarlingBlocks
import StarlingEngines
import StarlingExecution
import StarlingStorage
import Testing

@Suite("Executing a block stores its senders")
struct StoredSendersTests {
    enum Path: CaseIterable { case imported, built, executedLater }

    @Test(arguments: Path.allCases) func inBlockOrder(path: Path) throws {
        let node = try CliqueFixture(signers: "A")
        // The builder skips the second transaction, whose nonce is too high.
        let candidates = [("Y", 0), ("Z", 5), ("X", 0), ("Y", 1)].map { (sender: Character, nonce: UInt64) in
            CliqueFixture.transfer(sender, nonce: nonce)
        }
        let built = try node.built(on: try node.head(), by: "A", candidates)
        var known = ImportKnowledge()
        if path == .built { known.executions = [built.execution] }
        let importer = ChainImporter(
            chain: node.chain, config: node.genesis.config, rules: node.rules,
            executor: path == .executedLater ? nil : TransferExecutor())
        #expect(importer.importBlocks([built.block], known: known, now: node.now).failure == nil)
        if path == .executedLater {
            #expect(try SenderTable(node.chain).senders(of: built.block.id) == nil)
            #expect(node.importer.advanceState(now: node.now).end == .atHead)
        }
        #expect(try SenderTable(node.chain).senders(of: built.block.id) == "YXY".map { CliqueFixture.address($0) })
    }
}
