import KeyValue
import Testing

@testable import RocksStore

struct RowCacheTests {
    private let cache = RowCache()

    private func read(_ key: [UInt8], table: UInt = 1, stored: [UInt8]?) -> [UInt8]? {
        cache.value(of: key, in: table, at: cache.version) { stored }
    }

    @Test func cachesValuesAndAbsentKeysUntilTheNextWrite() {
        #expect(read([1], stored: [1]) == [1] && read([2], stored: nil) == nil)
        #expect(read([1], stored: [9]) == [1] && read([2], stored: [9]) == nil)
        cache.invalidating {}
        #expect(read([1], stored: [9]) == [9] && read([2], stored: [9]) == [9])
    }

    @Test func isBypassedWhileAnyWriteIsInProgress() {
        _ = read([1], stored: [1])
        cache.invalidating {
            #expect(read([1], stored: [2]) == [2])
            cache.invalidating {}
            #expect(read([1], stored: [3]) == [3] && read([1], stored: [4]) == [4])
        }
    }

    @Test func aReadThatOverlapsAWriteIsNotCachedForOlderSnapshots() {
        let old = cache.version
        _ = cache.value(of: [1], in: 1, at: old) {
            cache.invalidating {}
            return [2]
        }
        #expect(cache.value(of: [1], in: 1, at: old) { [1] } == [1])
    }

    @Test func collidingKeysAndTablesKeepTheirOwnValues() {
        let numbers = (0..<5_000).map { (number: UInt($0), bytes: [UInt8($0 >> 8), UInt8($0 & 255)]) }
        #expect(numbers.allSatisfy { read($0.bytes, stored: $0.bytes) == $0.bytes })
        #expect(numbers.allSatisfy { read([1], table: $0.number, stored: $0.bytes) == $0.bytes })
    }

    @Test func largeKeysAndValuesAreNotCached() {
        let key = [UInt8](repeating: 1, count: RowCache.maxKeyBytes + 1)
        _ = read(key, stored: [1])
        _ = read([1], stored: [UInt8](repeating: 1, count: RowCache.maxValueBytes + 1))
        #expect(read(key, stored: [2]) == [2] && read([1], stored: [2]) == [2])
    }

    @Test func theStoreAndItsSnapshotsReadTheirOwnVersions() throws {
        let folder = try TemporaryFolder()
        let store = try RocksStore.open(path: folder.path)
        var snapshots: [any KeyValueReader] = []
        for round in 0..<4 as Range<UInt8> {
            if round % 2 == 0 {
                try store.put([([1], [round])])
            } else {
                let loader = try store.loader(for: .texts)
                try loader.add([1], [round])
                try loader.finish()
            }
            #expect(store.cachedValue(of: [1], in: .texts) == nil)
            #expect(try store.get([1], in: .texts) == store.cachedValue(of: [1], in: .texts))
            snapshots.append(try store.snapshot())
            #expect(try store.get([1], in: .texts) == [round] && store.get([1], in: .hashes) == nil)
            #expect(try snapshots.map { try $0.get([1], in: .texts) } == (0...round).map { [$0] })
        }
    }
}
