import Foundation
import StarlingBlocks
import StarlingEthCrypto
import StarlingKeyValue
import StarlingPrimitives
import StarlingRLP
import StarlingStorage
import StarlingTestIO
import Synchronization
import Testing

@testable import StarlingArchives

/// A chain whose first block creates the state, and whose later blocks each change an account and a slot.
struct TestChain {
    let chain: ChainStore
    private(set) var headers: [Header] = []

    static func hash(_ text: String) -> Hash32 { Keccak256.hash(text.utf8) }

    /// - Parameter slots: the number of slots of each of the first accounts. These share three bytecodes.
    init(accounts: Int = 60, slots: [Int] = [150, 1, 2, 3, 20, 1], blocks: Int = 3, seed: UInt8 = 0) throws {
        chain = try Self.empty(seed: seed)
        headers = [try #require(try chain.header(number: 0))]
        var codes = WriteBatch()
        try append { tries, _ in
            for index in 0..<accounts {
                var account = Account(nonce: UInt64(index), balance: 1_000)
                let count = index < slots.count ? slots[index] : 0
                if count > 0 {
                    let code = [UInt8](repeating: UInt8(index % 3), count: 40)
                    account.codeHash = Keccak256.hash(code)
                    codes.put(code: code, hash: account.codeHash)
                }
                let changes = (0..<count).map {
                    SlotChange(Self.hash("slot \($0)"), from: [], to: [UInt8(1 + $0 % 99)])
                }
                _ = try tries.update(account, replacing: nil, at: Self.hash("account \(index)"), slots: changes)
            }
        }
        try chain.store.write(codes, durable: false)
        try grow(by: blocks - 1)
    }

    mutating func grow(by count: Int) throws {
        for number in headers.count..<headers.count + count {
            try append { tries, state in
                let old = try state.account(Self.hash("account 0"))
                var new = old ?? Account()
                new.nonce += 1
                let slot = SlotChange(Self.hash("block \(number)"), from: [], to: [7])
                _ = try tries.update(new, replacing: old, at: Self.hash("account 0"), slots: [slot])
            }
        }
    }

    private mutating func append(_ change: (inout StateTries, StateReader) throws -> Void) throws {
        var header = try #require(headers.last)
        let state = try chain.state(after: header.hash)
        var tries = try StateTries(state)
        try change(&tries, state)
        let diff = tries.commit()
        (header.parentHash, header.number, header.stateRoot) = (header.hash, header.number + 1, diff.root)
        var batch = Self.batch(adding: header)
        let block = BlockID(number: header.number, hash: header.hash)
        try chain.put(diff, after: block, parent: header.parentHash, isHead: true, into: &batch)
        try chain.store.write(batch, durable: false)
        headers.append(header)
    }

    /// A database with the headers up to a block, and only the genesis state.
    func follower(upTo last: Int = .max, in store: any KeyValueStore = MemoryStore()) throws -> ChainStore {
        let chain = try Self.empty(seed: headers[0].extraData[0], in: store)
        for header in headers.dropFirst().prefix(last) { try store.write(Self.batch(adding: header), durable: false) }
        return chain
    }

    static func empty(seed: UInt8, in store: any KeyValueStore = MemoryStore()) throws -> ChainStore {
        var header = Header()
        (header.extraData, header.stateRoot) = ([seed], .emptyTrieRoot)
        var batch = batch(adding: header)
        batch.finishState(after: BlockID(number: 0, hash: header.hash), root: .emptyTrieRoot)
        try store.write(batch, durable: false)
        return ChainStore(store)
    }

    static func batch(adding header: Header) -> WriteBatch {
        var batch = WriteBatch()
        let block = Block(header: header, body: BlockBody())
        batch.put(block: block, receipts: [], totalDifficulty: 1)
        batch.putCanonical(block)
        batch.putHead(block.hash)
        return batch
    }
}

extension ChainStore {
    /// All entries of these tables.
    func contents(_ columns: [Column] = [.accounts, .slots, .trieNodes, .code]) throws -> [[UInt8]] {
        var entries: [[UInt8]] = []
        for column in columns {
            try store.scan(column) { key, value in
                entries.append(key + value)
                return true
            }
        }
        return entries
    }
}

/// Snapshot files.
extension TemporaryDirectory {
    func export(
        _ chain: ChainStore, block: UInt64? = nil, rangeBytes: Int = 600,
        progress: StateSnapshot.Progress = { _, _, _ in true }
    ) throws -> [UInt8] {
        let file = path + "/exported"
        _ = try StateSnapshot.export(from: chain, block: block, to: file, rangeBytes: rangeBytes, progress: progress)
        defer { try? FileManager.default.removeItem(atPath: file) }
        return Array(try Data(contentsOf: URL(fileURLWithPath: file)))
    }

    func write(_ bytes: [UInt8]) throws {
        // A reader keeps the old file. `Data.write` would wait for the disk each time.
        try? FileManager.default.removeItem(atPath: path + "/input")
        let file = try #require(fopen(path + "/input", "w"))
        defer { fclose(file) }
        try #require(fwrite(bytes, 1, bytes.count, file) == bytes.count)
    }

    @discardableResult
    func load(
        _ bytes: [UInt8], into chain: ChainStore, progress: StateSnapshot.Progress = { _, _, _ in true }
    ) throws -> StateSnapshot? {
        try write(bytes)
        return try StateSnapshot.import(path + "/input", into: chain, progress: progress)
    }
}

/// Returns the message of the error that `body` throws.
func refusal(_ body: () throws -> Any?) -> String {
    do { return "accepted: \(String(describing: try body()))" } catch { return "\(error)" }
}

/// Splits a file into its header and its records, each with its length.
func pieces(of file: [UInt8]) -> [[UInt8]] {
    var (pieces, offset) = ([Array(file[..<120])], 120)
    while offset < file.count {
        let end = offset + 4 + file[offset..<offset + 4].reduce(0) { $0 << 8 | Int($1) }
        pieces.append(Array(file[offset..<end]))
        offset = end
    }
    return pieces
}

/// A store whose writes fail from some point on, as if the process had been killed there.
final class DyingStore: KeyValueStore {
    let base = MemoryStore()
    let writesLeft = Mutex(Int.max)

    func get(_ key: [UInt8], in column: Column) -> [UInt8]? { base.get(key, in: column) }
    func snapshot() -> any KeyValueReader { base.snapshot() }

    func scan(_ column: Column, from start: [UInt8]?, reverse: Bool, limit: Int, _ body: ([UInt8], [UInt8]) -> Bool) {
        base.scan(column, from: start, reverse: reverse, limit: limit, body)
    }

    func write(_ batch: WriteBatch, durable: Bool) throws(StorageError) {
        let isAlive = writesLeft.withLock { left in
            left -= 1
            return left >= 0
        }
        guard isAlive else { throw .closed }
        base.write(batch, durable: durable)
    }
}
