import Dispatch
import StarlingKeyValue
import StarlingSansIO
import StarlingTestIO
import Synchronization
import Testing

@testable import StarlingRocksStore

struct RowCacheTests {
    private let cache = RowCache(bytes: 1 << 20, columns: Column.all)

    /// Returns `stored` unless the cache has the row.
    private func read(_ key: [UInt8], at version: RowCache.Version? = nil, stored: [UInt8]?) -> [UInt8]? {
        guard let table = cache[.texts], let version = version ?? table.version else { return stored }
        return cache.value(of: key, in: table, at: version) { stored }
    }

    private func write(_ change: (inout WriteBatch) -> Void, meanwhile: () -> Void = {}) {
        var batch = WriteBatch()
        change(&batch)
        cache.applying(batch, meanwhile)
    }

    @Test func aWriteUpdatesItsRowsAndKeepsTheOthers() {
        for key: UInt8 in 1...4 { _ = read([key], stored: key == 4 ? nil : [key]) }
        write { batch in
            batch.put(.texts, [1], [7])
            batch.delete(.texts, [2])
            batch.put(.texts, [4], [7, 7])
            batch.put(.hashes, [3], [7])
        }
        #expect((1...4).map { read([$0], stored: [9]) } == [[7], nil, [3], [7, 7]])
    }

    @Test func aSnapshotUsesOnlyRowsThatItHas() {
        _ = [read([1], stored: [1]), read([2], stored: [2])]
        let old = cache[.texts]?.version
        write { $0.put(.texts, [1], [7]) }
        #expect(read([1], at: old, stored: [1]) == [1] && read([2], at: old, stored: [9]) == [2])
        #expect(read([1], stored: [9]) == [7])
    }

    @Test func onlyTheTablesOfAWriteAreBypassedDuringIt() {
        _ = read([1], stored: [1])
        write({ $0.put(.texts, [2], []) }, meanwhile: { #expect(read([1], stored: [9]) == [9]) })
        write({ $0.put(.hashes, [2], []) }, meanwhile: { #expect(read([1], stored: [9]) == [1]) })
    }

    @Test func aReadThatOverlapsAWriteIsNotCached() throws {
        let table = try #require(cache[.texts])
        _ = cache.value(of: [1], in: table, at: try #require(table.version)) {
            write { $0.put(.texts, [1], [2]) }
            return [1]
        }
        #expect(read([1], stored: [2]) == [2])
    }

    @Test func aFailedWriteLeavesNoRowOfItsTables() {
        _ = read([1], stored: [1])
        var batch = WriteBatch()
        batch.put(.texts, [1], [2])
        #expect(throws: StorageError.closed) { try cache.applying(batch) { throw StorageError.closed } }
        #expect(read([1], stored: [9]) == [9])
    }

    @Test func aRowThatOutgrowsTheLimitIsRemoved() {
        _ = read([1], stored: [1])
        write { $0.put(.texts, [1], [UInt8](repeating: 1, count: RowRing.maxRowBytes)) }
        #expect(read([1], stored: [9]) == [9])
    }

    @Test func usedRowsSurviveAScanOfMoreThanTheCapacity() {
        _ = read([], stored: [1])
        let keys = (0..<20_000).map { [UInt8($0 >> 8), UInt8($0 & 255)] }
        let isRight = keys.allSatisfy { key in
            let value = key + [UInt8](repeating: 0, count: 200)
            return read(key, stored: value) == value && read([], stored: [9]) == [1]
        }
        #expect(isRight)
        #expect(keys.prefix(100).allSatisfy { read($0, stored: nil) == nil })
    }

    @Test func theIndexGrowsWithTheRowsAndKeepsThem() {
        var ring = RowRing(bytes: 64 << 20)
        let keys = (0..<20_000).map { RowRing.Key([UInt8($0 >> 8), UInt8($0 & 255)], generation: UInt32($0 % 3)) }
        func value(of key: RowRing.Key) -> [UInt8] { key.bytes + [UInt8](repeating: 0, count: 54) }
        for key in keys { ring.insert(value(of: key), for: key, since: 0) }
        let found = keys.count { ring.value(of: $0, at: 0) == value(of: $0) }
        #expect(found > keys.count * 98 / 100)
        // The rows have 1.6 MB, and a set has 64 bytes.
        let setCount = ring.setCount
        #expect(setCount < 16_000)
    }

    @Test func aLargeIndexTakesItsFullSizeAtOnce() {
        var ring = RowRing(bytes: 160 << 20)
        var sizes: Set<Int> = []
        for number in 0..<24_000 {
            let key = RowRing.Key([UInt8(number >> 8), UInt8(number & 255)], generation: 0)
            ring.insert([UInt8](repeating: 0, count: 1_000), for: key, since: 0)
            sizes.insert(ring.setCount)
        }
        #expect(sizes.sorted().suffix(2) == [65_536, 262_144])
    }

    @Test(
        "a store with a tiny cache and its snapshots read what a store in memory does",
        arguments: 1...3 as ClosedRange<UInt64>)
    func equalsModel(seed: UInt64) throws {
        let folder = TemporaryDirectory()
        let (store, model) = (
            try RocksStore.open(path: folder.path, options: RocksOptions(cacheBytes: 1)), MemoryStore()
        )
        var random = NodeRandom(seed: seed)
        func draw(_ count: Int) -> Int { Int.random(in: 0..<count, using: &random) }
        func key() -> [UInt8] { [UInt8(draw(60))] + [UInt8](repeating: 1, count: 9 * draw(3)) }
        var readers: [(any KeyValueReader, any KeyValueReader)] = [(store, model)]
        for round in 0..<600 {
            var batch = WriteBatch()
            for _ in 0..<8 {
                let column = Column.all[draw(3)]
                switch draw(200) {
                case 0: batch.delete(column, from: key(), to: nil)
                case 1..<30: batch.delete(column, key())
                default: batch.put(column, key(), random.bytes([0, 40, 40, 900, 1_100][draw(5)]))
                }
            }
            try store.write(batch, durable: false)
            model.write(batch, durable: false)
            if round.isMultiple(of: 20) {
                readers = [readers[0], (try store.snapshot(), model.snapshot())] + readers.dropFirst().prefix(2)
            }
            for _ in 0..<60 {
                let (pair, key, column) = (readers[draw(2) * draw(readers.count)], key(), Column.all[draw(3)])
                try #require(try pair.0.get(key, in: column) == pair.1.get(key, in: column))
            }
        }
    }

    @Test func readersOnOtherThreadsSeeWholeBatchesInOrder() throws {
        let folder = TemporaryDirectory()
        let store = try RocksStore.open(path: folder.path)
        let isDone = Atomic(false)
        let faults = Atomic(0)
        DispatchQueue.concurrentPerform(iterations: 3) { thread in
            func value(_ reader: (any KeyValueReader)?, _ column: Column) -> [UInt8] {
                (try? reader?.get([1], in: column)) ?? []
            }
            for round in 0..<20_000 where !isDone.load(ordering: .relaxed) {
                var isRight = true
                if thread == 0 {
                    var batch = WriteBatch()
                    let bytes = [UInt8(round >> 8), UInt8(round & 255)]
                    for column in Column.all { batch.put(column, [1], bytes) }
                    isRight = (try? store.write(batch, durable: false)) != nil && value(store, .texts) == bytes
                } else {
                    let snapshot = try? store.snapshot()
                    let (first, second) = (value(store, .numbers), value(store, .texts))
                    isRight =
                        !second.lexicographicallyPrecedes(first)
                        && Set(Column.all.map { value(snapshot, $0) }).count == 1
                }
                if !isRight { faults.add(1, ordering: .relaxed) }
            }
            if thread == 0 { isDone.store(true, ordering: .relaxed) }
        }
        let count = faults.load(ordering: .relaxed)
        #expect(count == 0)
    }

    @Test func loadedFilesReplaceCachedRows() throws {
        let folder = TemporaryDirectory()
        let store = try RocksStore.open(path: folder.path)
        try store.put([([1], [1])])
        #expect(try store.get([1], in: .texts) == store.cachedValue(of: [1], in: .texts))
        let snapshot = try store.snapshot()
        let loader = try store.loader(for: .texts)
        try loader.add([1], [2])
        try loader.finish()
        #expect(try store.get([1], in: .texts) == [2] && snapshot.get([1], in: .texts) == [1])
    }
}
