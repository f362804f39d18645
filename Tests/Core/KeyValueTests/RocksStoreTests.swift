import CRocksDB
import Foundation
import StarlingKeyValue
import StarlingRocksStore
import StarlingTestIO
import Testing

/// What only a store on disk does.
struct RocksStoreTests {
    @Test func reopens() throws {
        let folder = TemporaryDirectory()
        for round in 0..<3 as Range<UInt8> {
            let store = try RocksStore.open(path: folder.path)
            #expect(try store.keys().count == Int(round))
            try store.put([([round], [round])])
        }
    }

    @Test func aTableWithInsertionHintsBehavesLikeOneInMemory() throws {
        let folder = TemporaryDirectory()
        let model = MemoryStore()
        var seed: UInt64 = 1
        func number(below limit: UInt64) -> UInt8 {
            seed = seed &* 6_364_136_223_846_793_005 &+ 1_442_695_040_888_963_407
            return UInt8((seed >> 33) % limit)
        }
        func key() -> [UInt8] { (0..<number(below: 5)).map { _ in number(below: 3) } }
        for _ in 0..<3 {
            // Reopening replays the log. The batches name the table without its hint.
            let store = try RocksStore.open(path: folder.path, columns: [Column.texts.sorted(withinPrefixOf: 2)])
            for _ in 0..<100 {
                var batch = WriteBatch()
                for _ in 0..<12 {
                    let (one, other) = (key(), key())
                    switch number(below: 16) {
                    case 0: batch.delete(.texts, from: one, to: nil)
                    case 1 where one.lexicographicallyPrecedes(other): batch.delete(.texts, from: one, to: other)
                    default: batch.put(.texts, one, other)
                    }
                }
                try store.write(batch, durable: false)
                model.write(batch, durable: false)
                try #require(try store.keys() == model.keys())
            }
            store.close()
        }
    }

    /// As on a read-only file system: everything that was written can be read, also what is only in the log, and no file changes.
    @Test func isReadWhereNothingCanBeWritten() throws {
        let folder = TemporaryDirectory()
        let files = { try FileManager.default.subpathsOfDirectory(atPath: folder.path).sorted() }
        #expect(!RocksStore.isPresent(at: folder.path) && !RocksStore.isPresent(at: folder.path + "/none"))
        try RocksStore.open(path: folder.path).put([([1], [2])])
        let before = try files()
        let store = try RocksStore.openForReading(path: folder.path, columns: Column.all)
        #expect(try store.get([1], in: .texts) == [2])
        #expect(throws: StorageError.self) { try store.put([([3], [4])]) }
        store.close()
        #expect(try files() == before)
    }

    /// A log line that can't be written aborts RocksDB 7.8, and even the highest level that it can save logs all options.
    @Test func theInfoLogIsDisabled() throws {
        let folder = TemporaryDirectory()
        let store = try RocksStore.open(path: folder.path)
        try store.put([([1], [2])], in: .hashes)
        try store.compact(.hashes)
        store.close()
        let log = FileManager.default.contents(atPath: folder.path + "/LOG") ?? Data()
        #expect(!String(decoding: log, as: UTF8.self).contains("Options."))
    }

    @Test func aLargeLogIsNotReplayedAfterAClose() throws {
        let folder = TemporaryDirectory()
        let store = try RocksStore.open(path: folder.path)
        try store.put((0..<8).map { ([$0], [UInt8](repeating: $0, count: 1 << 20)) }, in: .hashes)
        store.close()
        let logs = try FileManager.default.contentsOfDirectory(atPath: folder.path).filter { $0.hasSuffix(".log") }
        #expect(logs.allSatisfy { FileManager.default.contents(atPath: folder.path + "/" + $0)?.count ?? 0 < 1_000 })
        #expect(try RocksStore.openForReading(path: folder.path, columns: Column.all).keys(.hashes).count == 8)
    }

    @Test func prefetchesInParallelOnceTheDataExceedsTheCache() throws {
        let folder = TemporaryDirectory()
        let store = try RocksStore.open(path: folder.path, options: RocksOptions(cacheBytes: 1 << 20))
        #expect(!store.exceedsCache([.hashes]))
        try store.put([([1], [UInt8](repeating: 1, count: 2 << 20))], in: .hashes)
        try store.compact(.hashes)
        let (begun, released) = (DispatchSemaphore(value: 0), DispatchSemaphore(value: 0))
        #expect(store.exceedsCache([.hashes]))
        _ = store.prefetch(count: 4) { _ in
            begun.signal()
            released.wait()
        }
        // All four have begun before any ends.
        for _ in 0..<4 { #expect(begun.wait(timeout: .now() + 30) == .success) }
        for _ in 0..<4 { released.signal() }
    }

    @Test func isLockedWhileOpen() throws {
        let folder = TemporaryDirectory()
        let store = try RocksStore.open(path: folder.path)
        let error = StorageError.locked(path: folder.path)
        #expect(throws: error) { try RocksStore.open(path: folder.path) }
        #expect("\(error)".contains("datadir is in use by another process"))
        try store.put([([1], [1])])
    }

    @Test func isLockedForOtherProcesses() async throws {
        let folder = TemporaryDirectory()
        let store = try RocksStore.open(path: folder.path)
        let path = folder.path
        await #expect(processExitsWith: .exitCode(77)) { [path = path as String] in
            do throws(StorageError) {
                _ = try RocksStore.open(path: path)
            } catch {
                exit(error == .locked(path: path) ? 77 : 1)
            }
        }
        try store.put([([1], [1])])
    }

    /// A process killed while it writes leaves whole batches, and none without those before it.
    @Test func survivesBeingKilled() async throws {
        let folder = TemporaryDirectory()
        let path = folder.path
        await #expect(processExitsWith: .signal(SIGKILL)) { [path = path as String] in
            let store = try RocksStore.open(path: path)
            let killer = Thread { kill(getpid(), SIGKILL) }
            for number in 0..<UInt32.max {
                var batch = WriteBatch()
                let key = withUnsafeBytes(of: number.bigEndian) { Array($0) }
                for column in Column.all { batch.put(column, key, [UInt8](repeating: 1, count: 300)) }
                try store.write(batch, durable: number == 100)
                // From here on the process dies at any moment.
                if number == 500 { killer.start() }
            }
        }
        let store = try RocksStore.open(path: path)
        let keys = try store.keys(.numbers)
        #expect(keys.count > 500)
        #expect(keys == (0..<UInt32(keys.count)).map { number in withUnsafeBytes(of: number.bigEndian) { Array($0) } })
        for column in Column.all { #expect(try store.keys(column) == keys) }
    }

    @Test func checkpointsAreCopies() throws {
        let folder = TemporaryDirectory()
        let store = try RocksStore.open(path: folder.path + "/live")
        try store.put([([1], [1])])
        try store.checkpoint(path: folder.path + "/copy")
        try store.put([([2], [2])])
        let copy = try RocksStore.open(path: folder.path + "/copy")
        #expect(try copy.keys() == [[1]])
        #expect(try store.keys() == [[1], [2]])
        #expect(throws: StorageError.self) { try store.checkpoint(path: folder.path + "/copy") }
    }

    @Test func aSnapshotMayOutliveTheStore() throws {
        let folder = TemporaryDirectory()
        let store = try RocksStore.open(path: folder.path)
        try store.put([([1], [1])])
        let snapshot = try store.snapshot()
        _ = try store.snapshot()
        store.close()
        #expect(throws: StorageError.closed) { try snapshot.get([1], in: .texts) }
        #expect(throws: StorageError.closed) { try store.snapshot() }
        let next = try RocksStore.open(path: folder.path)
        #expect(try next.keys() == [[1]])
    }

    @Test func loadedFilesAreThereAfterOpening() throws {
        let folder = TemporaryDirectory()
        do {
            let store = try RocksStore.open(path: folder.path)
            let (loader, other) = (try store.loader(for: .hashes), try store.loader(for: .hashes))
            for number in 1...3000 as ClosedRange<UInt16> {
                let key = [UInt8(number >> 8), UInt8(number & 255)]
                try (number <= 1000 ? loader : other).add(key[...], [1, 2, 3])
            }
            try loader.finish()
            try other.finish()
            #expect(try store.estimatedSize(of: .hashes).entries == 3000)
            #expect(try store.estimatedSize(of: .hashes).bytes > 3000)
        }
        // As a killed process leaves them.
        try Data().write(to: URL(fileURLWithPath: folder.path + "/hashes-3.loading"))
        let store = try RocksStore.open(path: folder.path)
        #expect(try store.estimatedSize(of: .hashes).entries == 3000)
        #expect(try store.keys(.hashes).count == 3000)
        let files = try FileManager.default.contentsOfDirectory(atPath: folder.path)
        #expect(!files.contains { $0.hasSuffix(".loading") })
    }

    @Test func compactionFreesSpace() throws {
        let folder = TemporaryDirectory()
        let store = try RocksStore.open(path: folder.path)
        let value = [UInt8](repeating: 1, count: 1000)
        for round in 0..<10 as Range<UInt8> {
            try store.put((0..<100).map { ([$0], value + [round]) }, in: .hashes)
        }
        try store.compact(.hashes)
        let bytes = try store.estimatedSize(of: .hashes).bytes
        #expect(bytes > 100_000 && bytes < 200_000)
    }

    @Test func compactionLeavesNothingOfAnEmptiedTable() throws {
        let folder = TemporaryDirectory()
        let store = try RocksStore.open(path: folder.path)
        var batch = WriteBatch()
        batch.delete(.hashes, from: [], to: nil)
        try store.write(batch, durable: false)
        try store.compact(.hashes)
        #expect(try !FileManager.default.contentsOfDirectory(atPath: folder.path).contains { $0.hasSuffix(".sst") })
    }

    @Test func aTableThatTheDatabaseLacksIsMade() throws {
        let folder = TemporaryDirectory()
        try RocksStore.open(path: folder.path, columns: [.texts]).put([([1], [1])])
        let store = try RocksStore.open(path: folder.path, columns: [.hashes, .texts])
        #expect(try store.keys(.texts) == [[1]])
        #expect(try store.keys(.hashes) == [])
        try store.put([([2], [2])], in: .hashes)
        #expect(try store.keys(.hashes) == [[2]])
    }

    @Test func aTableOfANewerProgramIsNamed() throws {
        let folder = TemporaryDirectory()
        _ = try RocksStore.open(path: folder.path)
        try Self.addTable("moon_rocks", to: folder.path)
        let error = StorageError.unknownColumn("moon_rocks")
        #expect(throws: error) { try RocksStore.open(path: folder.path) }
        #expect("\(error)".contains("moon_rocks: run that version or a later one"))
    }

    /// What a newer program would have done, with RocksDB's own calls.
    private static func addTable(_ name: String, to path: String) throws {
        let options = rocksdb_options_create()
        rocksdb_options_set_create_missing_column_families(options, 1)
        defer { rocksdb_options_destroy(options) }
        let names = (["default"] + Column.all.map(\.name) + [name]).map { UnsafePointer(strdup($0)) }
        defer { for name in names { free(UnsafeMutablePointer(mutating: name)) } }
        var handles = [OpaquePointer?](repeating: nil, count: names.count)
        let tables = [OpaquePointer?](repeating: options, count: names.count)
        var error: UnsafeMutablePointer<CChar>?
        let database = rocksdb_open_column_families(options, path, Int32(names.count), names, tables, &handles, &error)
        #expect(error == nil)
        for handle in handles { rocksdb_column_family_handle_destroy(handle) }
        rocksdb_close(database)
    }

    @Test func aFolderThatCannotBeMade() throws {
        let folder = TemporaryDirectory()
        try Data([1]).write(to: URL(fileURLWithPath: folder.path + "/file"))
        #expect(throws: StorageError.self) { try RocksStore.open(path: folder.path + "/file/database") }
        #expect(throws: StorageError.self) { try RocksStore.open(path: "") }
    }

    /// Whoever still has the store gets an error, and no handle that was freed.
    @Test func isClosedOnce() async throws {
        let folder = TemporaryDirectory()
        let store = try RocksStore.open(path: folder.path)
        try store.put([([1], [1])])
        // In threads of their own: they call until they are refused.
        let (refusals, continuation) = AsyncStream.makeStream(of: StorageError.self)
        for _ in 0..<4 {
            Thread.detachNewThread {
                do throws(StorageError) {
                    while true {
                        _ = try store.get([1], in: .texts)
                        try store.scan(.texts) { _, _ in true }
                        try store.write(WriteBatch(), durable: false)
                    }
                } catch {
                    continuation.yield(error)
                }
            }
        }
        Thread.detachNewThread { store.close() }
        store.close()
        // It may be opened again at once: nothing of it is left.
        let next = try RocksStore.open(path: folder.path)
        #expect(try next.keys() == [[1]])
        var count = 0
        for await error in refusals {
            #expect(error == .closed)
            count += 1
            if count == 4 { break }
        }
        #expect(throws: StorageError.closed) { try store.checkpoint(path: folder.path + "/copy") }
        #expect("\(StorageError.closed)" == "the database is closed")
    }

    @Test func manyThreadsAtOnce() async throws {
        let folder = TemporaryDirectory()
        let store = try RocksStore.open(path: folder.path, options: RocksOptions(cacheBytes: 1 << 20))
        try await withThrowingTaskGroup(of: Void.self) { group in
            for thread in 0..<4 as Range<UInt8> {
                group.addTask {
                    for index in 0..<200 as Range<UInt8> {
                        try store.put([([thread, index], [index])])
                        #expect(try store.get([thread, index], in: .texts) == [index])
                    }
                }
            }
            try await group.waitForAll()
        }
        #expect(try store.keys().count == 800)
    }
}
