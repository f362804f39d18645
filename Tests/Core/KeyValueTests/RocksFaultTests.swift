import Foundation
import StarlingKeyValue
import StarlingTestIO
import Testing

@testable import StarlingRocksStore

/// A file system of its own, which is soon full.
final class SmallFileSystem: Sendable {
    let folder = TemporaryDirectory()

    /// - Throws: if this user may not mount file systems.
    init() throws {
        guard mount("tmpfs", folder.path, "tmpfs", 0, "size=24m") == 0 else {
            throw POSIXError(POSIXErrorCode(rawValue: errno) ?? .EPERM)
        }
    }

    deinit { umount(folder.path) }

    static let isAllowed = (try? SmallFileSystem()) != nil
}

@Suite("A database on a disk that fails")
struct RocksFaultTests {
    private static func key(_ number: UInt32) -> [UInt8] { withUnsafeBytes(of: number.bigEndian) { Array($0) } }

    /// Random bytes, which can't be compressed.
    private static func value(_ count: Int) -> [UInt8] {
        var random = SystemRandomNumberGenerator()
        return (0..<count).map { _ in UInt8.random(in: 0...255, using: &random) }
    }

    @Test(
        "a full disk can be read; when there is room again, writes go on, and nothing is lost",
        .enabled(if: SmallFileSystem.isAllowed, "this user may not mount a small file system"))
    func fullDisk() async throws {
        let system = try SmallFileSystem()
        let folder = system.folder.path
        await #expect(processExitsWith: .signal(SIGKILL)) { [folder = folder as String] in
            try await RocksFaultTests.fillAndGoOn(folder)
            // Nothing is written at the end that isn't on the disk already.
            kill(getpid(), SIGKILL)
        }
        let store = try RocksStore.open(path: folder + "/chain")
        let keys = try store.keys()
        #expect(keys.count > 10 && keys == (0..<UInt32(keys.count)).map(Self.key))
        #expect(try store.get([2], in: .hashes) == Self.key(UInt32(keys.count)))
    }

    @Test(.enabled(if: SmallFileSystem.isAllowed, "this user may not mount a small file system"))
    func fullDiskWithEmptyMemtables() async throws {
        let system = try SmallFileSystem()
        let folder = system.folder.path
        await #expect(processExitsWith: .success) { [folder = folder as String] in
            try RocksFaultTests.failFirstWrite(folder)
        }
        let store = try RocksStore.open(path: folder + "/chain")
        try store.put([([2], [2])])
        #expect(try store.keys() == [[2]])
    }

    private static func failFirstWrite(_ folder: String) throws {
        let store = try RocksStore.open(path: folder + "/chain", options: RocksOptions(writeBufferBytes: 4 << 20))
        let free = try FileManager.default.attributesOfFileSystem(forPath: folder)[.systemFreeSize] as? Int
        try Data(count: try #require(free)).write(to: URL(fileURLWithPath: folder + "/filler"))
        try #require((try? store.put([([1], [1])])) == nil)
        try FileManager.default.removeItem(atPath: folder + "/filler")
        // Only a permanent failure keeps later writes from reaching RocksDB, where they would abort the process.
        try #require(store.failure?.isTemporary == false)
        try #require((try? store.put([([1], [1])])) == nil)
        try #require(store.failure?.description.contains("free some space and restart") == true)
        store.close()
    }

    /// Ends with the number of texts in another column.
    private static func fillAndGoOn(_ folder: String) async throws {
        let (told, continuation) = AsyncStream.makeStream(of: StorageError?.self)
        let store = try RocksStore.open(path: folder + "/chain", options: RocksOptions(writeBufferBytes: 4 << 20)) {
            continuation.yield($0)
        }
        let filler = folder + "/filler"
        let free = try FileManager.default.attributesOfFileSystem(forPath: folder)[.systemFreeSize] as? Int
        try Data(count: try #require(free) - (3 << 20)).write(to: URL(fileURLWithPath: filler))
        let value = value(50_000)
        var count: UInt32 = 0
        while store.failure == nil, count < 1000 {
            guard (try? store.put([(key(count), value)])) != nil else { break }
            count += 1
        }
        try #require(store.failure?.isTemporary == true)
        try #require((try? store.put([([1], [1])], in: .hashes)) == nil)
        try #require(try store.get(key(count - 1), in: .texts) == value)
        try FileManager.default.removeItem(atPath: filler)
        // RocksDB looks for room every five seconds.
        for _ in 0..<200 where store.failure != nil {
            try await Task.sleep(for: .milliseconds(100))
            try? store.put([([2], key(count))], in: .hashes)
        }
        try #require(store.failure == nil)
        try load(into: store)
        continuation.finish()
        var changes: [Bool?] = []
        for await error in told { changes.append(error?.isTemporary) }
        try #require(changes == [true, nil])
    }

    /// RocksDB can't take files any more then; a failed assertion would end the process.
    private static func load(into store: RocksStore) throws {
        let loader = try store.loader(for: .numbers)
        for number in 0..<300 as Range<UInt32> { try loader.add(key(number)[...], value(20_000)[...]) }
        try loader.finish()
        try store.compact(.numbers)
        try #require(try store.keys(.numbers).count == 300)
    }

    @Test("a log that ends anywhere has whole batches, and none without those before it")
    func tornLog() throws {
        let folder = TemporaryDirectory()
        let store = try RocksStore.open(path: folder.path + "/whole")
        for number in 0..<6 as Range<UInt32> {
            var batch = WriteBatch()
            for column in Column.all { batch.put(column, Self.key(number), [UInt8](repeating: 1, count: 40)) }
            try store.write(batch, durable: number == 1)
        }
        let torn = folder.path + "/torn"
        var found: Set<Int> = []
        for missing in stride(from: 0, to: 700, by: 13) {
            try FileManager.default.copyItem(atPath: folder.path + "/whole", toPath: torn)
            let log = try #require(try Self.files(torn, ".log").last)
            let file = try FileHandle(forUpdating: URL(fileURLWithPath: log))
            let end = try file.seekToEnd()
            try file.truncate(atOffset: end - min(end, UInt64(missing)))
            try file.close()
            let next = try RocksStore.open(path: torn)
            let keys = try next.keys(.numbers)
            #expect(keys == (0..<UInt32(keys.count)).map(Self.key))
            for column in Column.all { #expect(try next.keys(column) == keys) }
            found.insert(keys.count)
            next.close()
            try FileManager.default.removeItem(atPath: torn)
        }
        #expect(found.isSuperset(of: [3, 4, 5, 6]), "\(found)")
    }

    /// Files by the ends of their names, the oldest first.
    private static func files(_ folder: String, _ end: String) throws -> [String] {
        try FileManager.default.contentsOfDirectory(atPath: folder).filter { $0.hasSuffix(end) }.sorted()
            .map { folder + "/" + $0 }
    }

    enum Damage: String, CaseIterable {
        case missingTable, shortTable, damagedTable, missingManifest, damagedManifest, missingCurrent, missingLog
        case shortManifest, shortLog, damagedLog, missingNewestLog, recordType
    }

    /// A read must not give another value than the one that was written, and no text may be missing.
    @Test("lost and damaged files are named, and nothing false is read", arguments: Damage.allCases)
    func damagedFiles(damage: Damage) throws {
        let folder = TemporaryDirectory()
        let path = folder.path + "/chain"
        let value = Self.value(10_000)
        let first = try RocksStore.open(path: folder.path + "/first")
        try first.put([([1], [1])], in: .numbers)
        try first.put((0..<9).map { ([$0], value) })
        // Writes a table, and begins a new log. The old one is still needed for the other column.
        try first.compact(.texts)
        try first.put([([2], [2])], in: .numbers)
        // A wrong checksum counts even in batches that aren't durable.
        try first.write(WriteBatch(), durable: damage != .damagedLog)
        try FileManager.default.copyItem(atPath: folder.path + "/first", toPath: path)
        first.close()

        let table = try #require(try Self.files(path, ".sst").first)
        let names = try FileManager.default.contentsOfDirectory(atPath: path)
        let manifest = path + "/" + (try #require(names.first { $0.hasPrefix("MANIFEST") }))
        let log = try #require(try Self.files(path, ".log").last)
        switch damage {
        case .shortManifest:
            #expect(truncate(manifest, try Data(contentsOf: URL(fileURLWithPath: manifest)).count - 1) == 0)
        case .recordType: try Self.flip(Self.files(path, ".log")[0], at: 6, bits: 4)
        case .shortLog: #expect(truncate(log, 10) == 0)
        case .damagedLog: try Self.flip(log, at: 10)
        case .missingNewestLog: try FileManager.default.removeItem(atPath: log)
        case .missingTable: try FileManager.default.removeItem(atPath: table)
        case .shortTable: #expect(truncate(table, 5_000) == 0)
        case .damagedTable: try Self.flip(table, at: 20_000)
        case .missingManifest: try FileManager.default.removeItem(atPath: manifest)
        case .damagedManifest: try Self.flip(manifest, at: 50)
        case .missingCurrent: try FileManager.default.removeItem(atPath: path + "/CURRENT")
        case .missingLog: try FileManager.default.removeItem(atPath: try #require(try Self.files(path, ".log").first))
        }
        let error = #expect(throws: StorageError.self) {
            let store = try RocksStore.open(path: path)
            defer { store.close() }
            for key in 0..<9 as Range<UInt8> { #expect(try store.get([key], in: .texts) == value) }
        }
        guard case .damaged = error else {
            Issue.record("\(damage): \(String(describing: error))")
            return
        }
        #expect("\(error ?? .closed)".contains("restore DATADIR/chain from a backup"))
    }

    private static func flip(_ path: String, at offset: Int, bits: UInt8 = 0xff) throws {
        var bytes = try Data(contentsOf: URL(fileURLWithPath: path))
        bytes[offset] ^= bits
        try bytes.write(to: URL(fileURLWithPath: path))
    }

    @Test func aFolderOfAnotherUserIsNamed() async throws {
        let folder = TemporaryDirectory()
        let path = folder.path + "/chain"
        try RocksStore.open(path: path).close()
        try FileManager.default.setAttributes([.posixPermissions: 0o555], ofItemAtPath: path)
        await #expect(processExitsWith: .success) { [path = path as String] in
            // Root may write everywhere, so this process becomes another user's.
            if geteuid() == 0 { #expect(seteuid(65_534) == 0) }
            let error = #expect(throws: StorageError.self) { try RocksStore.open(path: path) }
            #expect(error == .notWritable(path: path, reason: "Permission denied"))
        }
        try FileManager.default.setAttributes([.posixPermissions: 0o755], ofItemAtPath: path)
    }

    @Test(.enabled(if: SmallFileSystem.isAllowed, "this user may not mount a small file system"))
    func fullDiskAtTheSwitchOfAMemtable() throws {
        let system = try SmallFileSystem()
        let folder = system.folder.path
        let store = try RocksStore.open(path: folder + "/chain", options: RocksOptions(writeBufferBytes: 4 << 20))
        defer { store.close() }
        // The next write replaces this table's full memtable by an empty one, before it fails.
        try store.put([([1], [UInt8](repeating: 1, count: 2_500_000))])
        let free = try FileManager.default.attributesOfFileSystem(forPath: folder)[.systemFreeSize] as? Int
        try Data(count: try #require(free)).write(to: URL(fileURLWithPath: folder + "/filler"))
        #expect(throws: StorageError.self) { try store.put([([2], Self.value(50_000))]) }
        #expect(store.failure?.isTemporary == true)
    }

    @Test(arguments: [false, true]) func afterARebootOnlyDurableBatchesMustBeIntact(isDurable: Bool) throws {
        let folder = TemporaryDirectory()
        let path = folder.path + "/copy"
        let store = try RocksStore.open(path: folder.path + "/chain")
        defer { store.close() }
        for _ in 0..<3 { try store.write(WriteBatch(), durable: isDurable) }
        try FileManager.default.copyItem(atPath: folder.path + "/chain", toPath: path)
        var marker = try #require(try CommitFile(in: path).marker)
        marker.boot ^= 1
        try Data(marker.bytes).write(to: URL(fileURLWithPath: path + "/COMMITTED"))
        try Self.flip(Self.files(path, ".log")[0], at: 10)
        #expect((try? RocksStore.open(path: path).lostBatches) == (isDurable ? nil : 2))
    }
}
