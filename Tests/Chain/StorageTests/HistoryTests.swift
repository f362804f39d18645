import StarlingBlocks
import StarlingEthCrypto
import StarlingKeyValue
import StarlingPrimitives
import StarlingStorage
import Testing

@Suite("Old blocks lose their bodies and receipts")
struct HistoryTests {
    private let chain = ChainStore(MemoryStore())

    private func transaction(_ number: UInt64) throws -> Transaction {
        LegacyTransaction(nonce: number, gasPrice: 1, gasLimit: 21_000, to: Address())
            .signed(by: try PrivateKey([UInt8](repeating: 7, count: 32)), chainID: 1)
    }

    /// Blocks with a transaction each, all canonical but a second one with number 4.
    private func fill(_ count: UInt64, from first: UInt64 = 0) throws -> [Block] {
        var batch = WriteBatch()
        var blocks: [Block] = []
        for number in first..<first + count {
            for salt in number == 4 ? [1, 0] : [0] as [UInt8] {
                var header = Header()
                header.number = number
                header.extraData = [salt]
                let block = Block(header: header, body: BlockBody(transactions: [try transaction(number)]))
                batch.put(block: block, receipts: [], totalDifficulty: 1)
                if salt == 0 {
                    batch.putCanonical(block)
                    blocks.append(block)
                }
            }
        }
        try chain.store.write(batch, durable: false)
        return blocks
    }

    @Test func inSteps() throws {
        let blocks = try fill(20)
        #expect(try chain.historyStart() == 0)
        #expect(try chain.dropHistory(below: 12, limit: 8) == 9 && chain.historyStart() == 9)
        #expect(try chain.dropHistory(below: 12, limit: 8) == 12 && chain.dropHistory(below: 12, limit: 8) == 12)
        for block in blocks {
            let isKept = block.number == 0 || block.number >= 12
            #expect(try chain.header(block.hash) == block.header)
            #expect(try (chain.body(block.hash) != nil) == isKept && (chain.receipts(block.hash) != nil) == isKept)
            let location = try chain.transactionLocation(block.transactions[0].hash)
            #expect((location != nil) == isKept, "\(block.number)")
        }
        var others = 0
        try chain.store.scan(.bodies) { _, _ in
            others += 1
            return true
        }
        #expect(others == 9, "those of other branches go too")
    }

    @Test("where there never was any history, one step is enough")
    func empty() throws {
        _ = try fill(1)
        _ = try fill(3, from: 1_000_000)
        #expect(try chain.dropHistory(below: 1_000_000, limit: 8) == 1_000_000)
        #expect(try chain.dropHistory(below: 1_000_001, limit: 8) == 1_000_001)
    }
}
