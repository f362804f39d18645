import StarlingBlocks
import StarlingEthCrypto
import StarlingKeyValue
import StarlingPrimitives
import StarlingStorage
import Testing

@Suite("Stored senders, and single transactions and receipts")
struct BlockItemTests {
    private let store = MemoryStore()
    private var chain: ChainStore { ChainStore(store) }
    private let senders = (0..<3).map { Address(lastBytesOf: Keccak256.hash([$0 as UInt8])) }

    private func add(_ number: UInt64, extra: UInt8 = 0, withSenders: Bool = true) throws -> Block {
        let transactions = try (0..<3).map { try ChainStoreTests.transaction(3 * number + $0) }
        let block = ChainStoreTests.block(number, extra: extra, transactions: transactions)
        var batch = WriteBatch()
        batch.put(block: block, receipts: nil, totalDifficulty: 1)
        if withSenders { batch.put(senders: senders, of: block.id) }
        store.write(batch, durable: false)
        return block
    }

    private func records() throws -> [(key: [UInt8], value: [UInt8])] {
        var found: [([UInt8], [UInt8])] = []
        try store.scan(.senders) { key, value in
            found.append((key, value))
            return true
        }
        return found
    }

    private func overwrite(_ key: [UInt8], _ value: [UInt8]) {
        var batch = WriteBatch()
        batch.put(.senders, key, value)
        store.write(batch, durable: false)
    }

    @Test func logsAreReadWithTheirTransactions() throws {
        let block = try add(1)
        #expect(try BlockItems(chain).logs(at: [0], of: block.id) == nil)
        let logs = (0..<6).map { Log(address: senders[0], data: [UInt8($0)]) }
        var batch = WriteBatch()
        batch.put(receipts: IndexedChain.receipts(logs), number: 1, hash: block.hash)
        store.write(batch, durable: false)
        let found = try #require(try BlockItems(chain).logs(at: [1, 2, 4], of: block.id))
        #expect(found.map(\.log) == [logs[1], logs[2], logs[4]] && found.map(\.index) == [1, 2, 4])
        #expect(found.map(\.transactionIndex) == [0, 2, 2])
        #expect(found.map(\.transaction.hash) == [0, 2, 2].map { block.transactions[$0].hash })
    }

    @Test func aDamagedRecordIsNeverRead() throws {
        let block = try add(1)
        #expect(try SenderTable(chain).senders(of: block.id) == senders)
        let (key, record) = try #require(try records().first)
        var damaged = record.indices.map { Array(record[..<$0]) } + [record + [0]]
        for bit in 0..<8 * record.count {
            var flipped = record
            flipped[bit / 8] ^= 1 << UInt8(bit % 8)
            damaged.append(flipped)
        }
        damaged.append(Array(record[20..<40] + record[..<20] + record[40...]))
        for value in damaged {
            overwrite(key, value)
            #expect(try SenderTable(chain).senders(of: block.id) == nil)
        }
    }

    @Test func aRecordOfAnotherBlockIsNeverRead() throws {
        let (_, second) = (try add(1), try add(2))
        let both = try records()
        overwrite(both[1].key, both[0].value)
        #expect(try SenderTable(chain).senders(of: second.id) == nil)
    }

    @Test func sendersArePrunedAndForgottenWithTheirBlocks() throws {
        let blocks = [try add(1), try add(2), try add(2, extra: 1), try add(3), try add(4)]
        #expect(try chain.dropHistory(below: 3, limit: .max) == 3)
        var batch = WriteBatch()
        try chain.forget(blocks[4].id, in: &batch)
        store.write(batch, durable: false)
        #expect(try records().count == 1)
        #expect(try SenderTable(chain).senders(of: blocks[3].id) == senders)
    }

    /// A reader has loaded the blocks, and stores their senders after two of them are gone.
    @Test func aLateBackfillLeavesNoRecord() throws {
        let blocks = try (1...3).map { try add($0, withSenders: false) }
        _ = try chain.dropHistory(below: 2, limit: 10)
        var batch = WriteBatch()
        try chain.forget(blocks[2].id, in: &batch)
        store.write(batch, durable: false)
        for block in blocks { try SenderTable(chain).backfill(senders: senders, of: block.id) }
        #expect(try records().count == 1)
        #expect(try SenderTable(chain).senders(of: blocks[1].id) == senders)
    }

    @Test func singleItemsEqualThoseOfTheWholeBlock() throws {
        let legacy = LegacyTransaction(nonce: 1, gasPrice: 2, gasLimit: 21_000, to: nil, value: 3)
            .signed(by: try PrivateKey([UInt8](repeating: 1, count: 32)), chainID: 1)
        let transactions = [try ChainStoreTests.transaction(0), legacy, try ChainStoreTests.transaction(2), legacy]
        let block = ChainStoreTests.block(5, transactions: transactions)
        let log = Log(address: senders[0], topics: [.zero], data: [UInt8](repeating: 7, count: 300))
        let receipts = [
            Receipt(type: 2, status: .succeeded, cumulativeGasUsed: 10, logs: [log, log]),
            Receipt(type: 0, status: .root(.emptyCodeHash), cumulativeGasUsed: 300),
            Receipt(type: 2, status: .failed, cumulativeGasUsed: 301, logs: [log]),
            Receipt(type: 0, status: .succeeded, cumulativeGasUsed: 70_000, logs: [log]),
        ]
        #expect(try BlockItems(chain).transaction(at: 0, of: block.id) == nil)
        #expect(try BlockItems(chain).receipt(at: 0, of: block.id) == nil)
        var batch = WriteBatch()
        batch.put(block: block, receipts: receipts, totalDifficulty: 1)
        store.write(batch, durable: false)
        let indexed = IndexedReceipt.all(receipts)
        #expect(indexed.map(\.gasUsed) == [10, 290, 1, 69_699])
        #expect(indexed.map(\.firstLogIndex) == [0, 2, 2, 3])
        for index in [-1, 0, 1, 2, 3, 4, .max] {
            let exists = transactions.indices.contains(index)
            #expect(try BlockItems(chain).transaction(at: index, of: block.id) == (exists ? transactions[index] : nil))
            #expect(try BlockItems(chain).receipt(at: index, of: block.id) == (exists ? indexed[index] : nil))
        }
    }
}
