import StarlingBlocks
import StarlingKeyValue
import StarlingPrimitives
import Synchronization
import Testing

@testable import StarlingStorage

/// A store that counts failures, and writes a batch just before one of its lookups.
private final class RacingStore: KeyValueStore {
    let base = MemoryStore()
    let readFailures: ReadFailures? = ReadFailures()
    let pending = Mutex<(lookups: Int, batch: WriteBatch)?>(nil)

    func get(_ key: [UInt8], in column: Column) -> [UInt8]? {
        pending.withLock { pending in
            pending?.lookups -= 1
            if pending?.lookups == -1, let batch = pending.take()?.batch { base.write(batch, durable: false) }
        }
        return base.get(key, in: column)
    }

    func scan(_ column: Column, from start: [UInt8]?, reverse: Bool, limit: Int, _ body: ([UInt8], [UInt8]) -> Bool) {
        base.scan(column, from: start, reverse: reverse, limit: limit, body)
    }

    func write(_ batch: WriteBatch, durable: Bool) { base.write(batch, durable: durable) }

    func snapshot() -> any KeyValueReader { base.snapshot() }
}

@Suite("Records that other records imply")
struct MissingRecordTests {
    private let store = RacingStore()
    private var chain: ChainStore { ChainStore(store) }
    private let blocks = (0..<4).map { Self.block($0) }

    init() {
        write { batch in
            for block in blocks { Self.add(block, to: &batch) }
        }
    }

    private static func block(_ number: UInt64, salt: UInt64 = 0) -> Block {
        var header = Header()
        header.number = number
        header.nonce = salt
        return Block(header: header, body: BlockBody())
    }

    private static func add(_ block: Block, to batch: inout WriteBatch) {
        batch.put(block: block, receipts: [], totalDifficulty: 1)
        batch.putCanonical(block)
        batch.putHead(block.hash)
    }

    private func write(_ change: (inout WriteBatch) -> Void) {
        var batch = WriteBatch()
        change(&batch)
        store.write(batch, durable: false)
    }

    private func scannedHashes() throws -> [Hash32] {
        var hashes: [Hash32] = []
        try chain.visitCanonicalHeaders(from: 0, limit: 10) { hash, _ in
            hashes.append(hash)
            return true
        }
        return hashes
    }

    @Test(arguments: [Column.canonical, .headers], 0...3)
    func aHoleIsCountedAsDamage(column: Column, index: Int) throws {
        let block = blocks[index]
        write { $0.delete(column, Schema.numberKey(block.number) + (column == .headers ? block.hash.bytes : [])) }
        #expect(throws: StorageError.self) { try chain.header(number: block.number) }
        #expect(throws: StorageError.self) { try scannedHashes() }
        #expect(store.readFailures?.count == 2 && store.readFailures?.damage != nil)
        #expect(try chain.header(number: 4) == nil)
    }

    /// Block 4 comes or goes before each of the reader's lookups in turn.
    @Test(arguments: [false, true], 0...8)
    func aConcurrentWriteIsNoDamage(isRemoved: Bool, lookups: Int) throws {
        let block = Self.block(4)
        var batch = WriteBatch()
        if isRemoved {
            write { Self.add(block, to: &$0) }
            batch.deleteCanonical(block)
            batch.delete(.headers, Schema.blockKey(4, block.hash))
            batch.delete(.numbers, block.hash.bytes)
            batch.delete(.difficulties, Schema.blockKey(4, block.hash))
            batch.putHead(blocks[3].hash)
        } else {
            Self.add(block, to: &batch)
        }
        store.pending.withLock { [batch] in $0 = (lookups, batch) }
        for _ in 0..<3 {
            #expect([nil, block.header].contains(try chain.header(number: 4)))
            #expect([nil, block.header].contains(try chain.head(block.hash)?.header))
        }
        #expect(store.pending.withLock { $0 == nil } && store.readFailures?.count == 0)
    }

    @Test func sideBranchesDoNotEndAScan() throws {
        write { batch in
            for block in (1...1_000).map({ Self.block(1, salt: $0) }) {
                batch.put(header: block.header, hash: block.hash, totalDifficulty: 1)
            }
        }
        #expect(try scannedHashes() == blocks.map(\.hash))
    }

    @Test(arguments: [Column.accounts, .slots])
    func aMalformedKeyDoesNotEndAScan(column: Column) throws {
        let account = blocks[0].hash
        write { batch in
            batch.finishState(after: blocks[3].id, root: .emptyTrieRoot)
            batch.put(column, account.bytes + [1], [1])
        }
        let state = try chain.state(after: blocks[3].hash)
        #expect(throws: StorageError.self) {
            try state.forEachAccount { _, _ in true }
            try state.forEachSlot(of: account) { _, _ in true }
        }
    }
}
