import StarlingBlocks
import StarlingEngines
import StarlingExecution
import StarlingKeyValue
import StarlingPrimitives
import StarlingSansIO
import StarlingStorage
import Testing

@testable import StarlingBlockImport

/// The state that an import keeps for the next one (`KeptState`).
struct KeptStateTests {
    /// Blocks with a transfer each, one after another, stored on a node of their own.
    private func branch(of sender: Character, vanity: [UInt8]) throws -> [Block] {
        let node = try CliqueFixture(signers: "AB")
        return try (0..<8).map { number in
            let transfer = CliqueFixture.transfer(sender, nonce: UInt64(number))
            let letter: Character = number.isMultiple(of: 2) ? "A" : "B"
            let block = try node.built(on: try node.head(), by: letter, [transfer], vanity: vanity).block
            try node.add(block)
            return block
        }
    }

    @Test(
        "blocks of two branches in any order, with the head set between them, are executed on the right state",
        arguments: [500_000, 8])
    func anyOrder(maxCachedState: Int) throws {
        let branches = [try branch(of: "X", vanity: []), try branch(of: "Y", vanity: [1])]
        var random = NodeRandom(seed: 7)
        var usedCount = 0
        for _ in 0..<8 {
            let node = try CliqueFixture(signers: "AB")
            var importer = node.importer
            importer.maxCachedState = maxCachedState
            var stored = [0, 0]
            var known = ImportKnowledge()
            while stored != [8, 8] {
                let which = Int.random(in: 0...1, using: &random)
                guard stored[which] < 8, Int.random(in: 0..<4, using: &random) > 0 else {
                    guard stored[which] > 0 else { continue }
                    let hash = branches[which][Int.random(in: 0..<stored[which], using: &random)].hash
                    #expect(node.importer.setHead(hash, now: node.now).failure == nil)
                    continue
                }
                let block = branches[which][stored[which]]
                let outcome = importer.insert(block, known: known, now: node.now)
                #expect(outcome.failure == nil)
                if outcome.state?.blockCount ?? 0 > 1 { usedCount += 1 }
                known.state = outcome.state ?? known.state
                stored[which] += 1
            }
            #expect(node.importer.setHead(branches[0][7].hash, now: node.now).failure == nil)
            #expect(try node.chain.verifyState() != nil)
        }
        #expect(maxCachedState == 8 || usedCount > 20)
    }

    @Test("a reorg over a state history with a lost record is damage, and changes nothing")
    func lostHistory() throws {
        let (own, rival) = (try branch(of: "X", vanity: []), try branch(of: "Y", vanity: [1]))
        let node = try CliqueFixture(signers: "AB")
        try node.add(own[0])
        #expect(node.importer.insert(rival[0], known: ImportKnowledge(), now: node.now).failure == nil)
        var batch = WriteBatch()
        try node.chain.store.scan(.stateHistory) { key, _ in
            if key.contains(rival[0].hash.bytes) { batch.delete(.stateHistory, key) }
            return batch.isEmpty
        }
        try #require(!batch.isEmpty)
        try node.chain.store.write(batch, durable: false)
        #expect(node.importer.setHead(rival[0].hash, now: node.now).failure?.error.cause == .local)
        #expect(try node.head().hash == own[0].hash)
        #expect(try node.chain.verifyState() != nil)
    }

    @Test("no state is kept that the tables hold")
    func headState() throws {
        let block = try branch(of: "X", vanity: [])[0]
        #expect(try CliqueFixture(signers: "AB").add(block).state == nil)
    }

    @Test("an import moves the kept state instead of copying it")
    func stateIsMoved() throws {
        let blocks = try branch(of: "X", vanity: [])
        let node = try CliqueFixture(signers: "AB")
        var known = ImportKnowledge()
        #expect(node.importer.insert(blocks[0], known: known, now: node.now).state == nil)
        known.state = node.importer.insert(blocks[1], known: known, now: node.now).state
        try #require(known.state != nil)
        #expect(node.importer.insert(blocks[2], known: known, now: node.now).state?.take() != nil)
        #expect(known.state?.take() == nil)
    }

    @Test("making the last payload the head doesn't read the state history, and writes the same records as reading it")
    func headFromPendingDiff() throws {
        let (own, rival) = (try branch(of: "X", vanity: []), try branch(of: "Y", vanity: [1]))
        let store = FaultyStore()
        let (node, plain) = (try CliqueFixture(signers: "AB", store: store), try CliqueFixture(signers: "AB"))
        var importer = node.importer
        importer.hasTrustedSource = true
        var tip = ChainTip(head: try node.head(), finality: Finalities())
        func perform(_ request: ChainRequest) {
            let update = ChainUpdater(importer: importer, tip: tip, now: node.now).perform(request)
            #expect(update.outcome.failure == nil)
            tip.apply(update)
        }
        for (block, other) in zip(own, rival) {
            perform(.insert(HandedBlock(block)))
            _ = store.takeScans()
            perform(.setHead(block.hash))
            #expect(!store.takeScans().contains(.stateHistory))
            perform(.insert(HandedBlock(other)))
            #expect(plain.importer.insert(block, known: ImportKnowledge(), now: plain.now).failure == nil)
            #expect(plain.importer.setHead(block.hash, now: plain.now).failure == nil)
            #expect(plain.importer.insert(other, known: ImportKnowledge(), now: plain.now).failure == nil)
        }
        for column in [Column.accounts, .trieNodes, .stateHistory, .states] {
            let records = try [node, plain].map { node in
                var records: [[UInt8]] = []
                try node.chain.store.scan(column) { key, value in
                    records += [key, value]
                    return true
                }
                return records
            }
            #expect(records[0] == records[1] && !records[0].isEmpty, "\(column.name)")
        }
        perform(.setHead(rival[7].hash))
        #expect(try node.chain.verifyState() != nil)
    }
}
