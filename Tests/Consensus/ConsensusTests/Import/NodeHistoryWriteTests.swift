import StarlingBlocks
import StarlingEngines
import StarlingKeyValue
import StarlingPrimitives
import StarlingStorage
import StarlingTrie
import Testing

@testable import StarlingBlockImport

/// The node history of a large payload, which is written before the payload becomes the head.
struct NodeHistoryWriteTests {
    /// Runs background work at once.
    private static let eager = ParallelLoop({ count, body in (0..<count).forEach(body) }) { _, work in work() }

    /// Two blocks that create 370 accounts each.
    private func branch(of sender: Character) throws -> [Block] {
        let node = try CliqueFixture(signers: "AB")
        return try (0..<2 as Range<UInt64>).map { number in
            let transfers = (370 * number..<370 * (number + 1)).map { nonce in
                let bytes = [UInt8(nonce >> 8), UInt8(nonce & 255)] + [UInt8](repeating: 7, count: 18)
                return LegacyTransaction(nonce: nonce, gasPrice: 1, gasLimit: 21_000, to: Address(bytes), value: 1)
                    .signed(by: CliqueFixture.key(sender), chainID: 7)
            }
            return try node.grow(by: number == 0 ? "A" : "B", transfers)
        }
    }

    private func records(of node: CliqueFixture) throws -> [[UInt8]] {
        var records: [[UInt8]] = []
        for column in [Column.accounts, .trieNodes, .stateHistory] {
            try node.chain.store.scan(column) { key, value in
                records += [key, value]
                return true
            }
        }
        return records
    }

    @Test("the head change leaves the records of a plain import", arguments: [false, true])
    func sameRecords(earlyWriteFails: Bool) throws {
        let blocks = try branch(of: "X")
        let store = FaultyStore()
        let (node, plain) = (try CliqueFixture(signers: "AB", store: store), try CliqueFixture(signers: "AB"))
        try plain.add(blocks)
        try node.add(blocks[0])
        let before = store.durableWrites.count
        if earlyWriteFails { store.fail(after: 1) }
        let outcome = ParallelLoop.current.withValue(Self.eager) {
            node.importer.insert(blocks[1], known: ImportKnowledge(), now: node.now)
        }
        try #require(outcome.pendingDiff?.nodeHistory != nil)
        #expect(store.durableWrites.count - before == (earlyWriteFails ? 1 : 2))
        #expect(node.importer.setHead(blocks[1].hash, pendingDiff: outcome.pendingDiff, now: node.now).failure == nil)
        #expect(try records(of: node) == records(of: plain))
    }

    @Test("the history of a payload that never becomes the head changes no state")
    func abandoned() throws {
        let (own, rival) = (try branch(of: "X"), try branch(of: "Y"))
        let node = try CliqueFixture(signers: "AB")
        for block in rival {
            let outcome = ParallelLoop.current.withValue(Self.eager) {
                node.importer.insert(block, known: ImportKnowledge(), now: node.now)
            }
            #expect(outcome.failure == nil)
            if block.number == 1 { #expect(node.importer.setHead(block.hash, now: node.now).failure == nil) }
        }
        for block in own {
            #expect(node.importer.insert(block, known: ImportKnowledge(), now: node.now).failure == nil)
        }
        #expect(node.importer.setHead(own[1].hash, now: node.now).failure == nil)
        #expect(try node.chain.verifyState() != nil)
        for block in own + rival {
            var tries = try StateTries(node.chain.state(after: block.hash))
            // Reading a node checks its hash.
            try tries.withTrie(of: nil) { (trie) throws(TrieError) in try trie.forEach { _, _ in true } }
            #expect(tries.rootHash() == block.header.stateRoot)
        }
    }
}
