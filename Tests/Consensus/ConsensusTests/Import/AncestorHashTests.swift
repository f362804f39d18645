import StarlingBlocks
import StarlingEngines
import StarlingExecution
import StarlingKeyValue
import StarlingPrimitives
import StarlingSansIO
import StarlingStorage
import Testing

@Suite("BLOCKHASH during imports")
struct AncestorHashTests {
    /// Blocks whose transactions store the hashes of their last three ancestors.
    private func branch(of sender: Character, count: UInt64) throws -> [Block] {
        let node = try CliqueFixture(signers: "AB", fork: .prague)
        // PUSH1 depth, NUMBER, SUB, BLOCKHASH, PUSH1 depth, SSTORE
        let code = ([1, 2, 3] as [UInt8]).flatMap { [0x60, $0, 0x43, 0x03, 0x40, 0x60, $0, 0x55] as [UInt8] }
        return try (0..<count).map { nonce in
            let creation = LegacyTransaction(
                nonce: nonce, gasPrice: 2_000_000_000, gasLimit: 200_000, to: nil, data: code)
            return try node.grow(
                by: nonce.isMultiple(of: 2) ? "A" : "B", [creation.signed(by: CliqueFixture.key(sender), chainID: 7)])
        }
    }

    @Test func aMissingAncestorIsAnError() throws {
        let config = try CliqueFixture(signers: "AB", fork: .prague).genesis.config
        let block = try branch(of: "X", count: 2)[1]
        var state = WorldState()
        let transaction = try RecoveredTransaction(recovering: block.transactions[0], at: .prague)
        try state.setAccount(Account(nonce: 1, balance: UInt256(UInt64.max)), at: transaction.sender)
        let context = BlockContext(block, author: .zero, config: config)
        let error = #expect(throws: ExecutionError.self) {
            try EVMExecutor().apply(transaction, on: &state, in: context, gasUsed: 0, config: config)
        }
        #expect(error == .storage(.damaged(reason: "block \(context.parentHash) is missing")))
    }

    @Test func aSideBranchSeesItsOwnBlocks() throws {
        let node = try CliqueFixture(signers: "AB", fork: .prague)
        try node.add(try branch(of: "X", count: 8))
        var importer = node.importer
        importer.hasTrustedSource = true
        var tip = ChainTip(head: try node.head(), finality: Finalities())
        for block in try branch(of: "Y", count: 6) {
            let update = ChainUpdater(importer: importer, tip: tip, now: node.now).perform(.insert(HandedBlock(block)))
            #expect(update.outcome.failure == nil)
            #expect(block.transactions.count == 1)
            tip.apply(update)
        }
    }

    @Test(arguments: [2, 3] as [UInt64]) func aMissingAncestorIsTheNodesOwnFailure(missing: UInt64) throws {
        let node = try CliqueFixture(signers: "AB", fork: .prague)
        let blocks = try branch(of: "X", count: 5)
        try node.add(Array(blocks[..<4]))
        var batch = WriteBatch()
        batch.deleteCanonical(missing, transactions: [])
        try node.chain.store.write(batch, durable: false)
        let error = try #require(node.importer.importBlocks([blocks[4]], now: node.now).failure?.error)
        #expect(error.cause == .local)
        #expect("\(error)".contains("the hash of block \(missing) is missing"))
    }
}
