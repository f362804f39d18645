import Foundation
import StarlingKeyValue
import StarlingTestIO
import Testing

@testable import StarlingRocksStore

@Suite("A database that is changed as a whole, or only read")
struct RocksReplacingTests {
    /// A database with a text and a hash.
    private static func make() throws -> (folder: TemporaryDirectory, path: String) {
        let folder = TemporaryDirectory()
        let path = folder.path + "/chain"
        let store = try RocksStore.open(path: path, columns: [.texts, .hashes])
        defer { store.close() }
        try store.put([([1], [1])])
        try store.put([([2], [2])], in: .hashes)
        return (folder, path)
    }

    private static func names(_ folder: TemporaryDirectory) throws -> [String] {
        try FileManager.default.contentsOfDirectory(atPath: folder.path).sorted()
    }

    @Test func aCompleteCopyTakesItsPlace() throws {
        let (folder, path) = try Self.make()
        let isDone = try RocksStore.replace(path: path, columns: Column.all, dropping: [.hashes]) {
            store throws(StorageError) in
            var batch = WriteBatch()
            batch.put(.numbers, [3], try store.get([2], in: .hashes) ?? [])
            try store.write(batch, durable: true)
            return true
        }
        #expect(isDone)
        #expect(try RocksStore.tables(in: path)?.sorted() == ["numbers", "texts"])
        let store = try RocksStore.open(path: path, columns: [.texts, .numbers])
        #expect(try store.keys() == [[1]] && store.get([3], in: .numbers) == [2])
        #expect(try Self.names(folder) == ["chain"])
    }

    @Test("one that isn't complete leaves everything as it was", arguments: [false, true])
    func anIncompleteCopy(throwing: Bool) throws {
        let (folder, path) = try Self.make()
        let error = StorageError.diskFull(reason: "here")
        do throws(StorageError) {
            let isDone = try RocksStore.replace(path: path, columns: Column.all, dropping: [.hashes]) {
                store throws(StorageError) in
                var batch = WriteBatch()
                batch.delete(.texts, [1])
                try store.write(batch, durable: true)
                if throwing { throw error }
                // Nobody else can open the database meanwhile.
                #expect(throws: StorageError.locked(path: path)) { try RocksStore.finishReplacing(path: path) }
                return false
            }
            #expect(!isDone && !throwing)
        } catch let found {
            #expect(throwing && found == error)
        }
        // An older program, which doesn't know the third table, could go on.
        let store = try RocksStore.open(path: path, columns: [.texts, .hashes])
        #expect(try store.keys() == [[1]])
        #expect(try Self.names(folder) == ["chain"])
    }

    /// What a process leaves that is killed before, between and after the two renames.
    @Test(
        "what a killed process has left is put in order",
        arguments: ["new", "new old", "old", "chain new", "chain old"])
    func leftovers(left: String) throws {
        let (folder, path) = try Self.make()
        let files = FileManager.default
        for name in left.split(separator: " ") where name != "chain" {
            try files.copyItem(atPath: path, toPath: "\(path).migration-\(name)")
            let store = try RocksStore.open(path: "\(path).migration-\(name)", columns: [.texts, .hashes])
            try store.put([([9], Array(name.utf8))])
            store.close()
        }
        if !left.contains("chain"), left != "new" { try files.removeItem(atPath: path) }
        try RocksStore.finishReplacing(path: path)
        let store = try RocksStore.open(path: path, columns: [.texts, .hashes])
        // The database has left its place, so the copy was complete. Without a copy, the old one returns.
        let expected: [UInt8]? = ["new old": Array("new".utf8), "old": Array("old".utf8)][left]
        #expect(try store.get([9], in: .texts) == expected)
        #expect(try Self.names(folder) == ["chain"])
    }

    @Test func aLinkIsFollowed() throws {
        let (folder, path) = try Self.make()
        let link = folder.path + "/link"
        try FileManager.default.createSymbolicLink(atPath: link, withDestinationPath: "chain")
        _ = try RocksStore.replace(path: link + "/", columns: Column.all) { _ throws(StorageError) in true }
        #expect(try Self.names(folder) == ["chain", "link"])
        #expect(try RocksStore.tables(in: path)?.count == 3)
    }

    @Test func readingChangesNothing() throws {
        let (folder, path) = try Self.make()
        func state() throws -> [String] {
            try FileManager.default.contentsOfDirectory(atPath: path).sorted().map { name in
                let attributes = try FileManager.default.attributesOfItem(atPath: "\(path)/\(name)")
                return "\(name) \(attributes[.size] ?? 0) \(attributes[.modificationDate] ?? 0)"
            }
        }
        // Another process may have it open.
        let writer = try RocksStore.open(path: path, columns: [.texts, .hashes])
        let before = try state()
        let store = try RocksStore.openForReading(path: path, columns: [.texts, .numbers])
        #expect(try store.keys() == [[1]] && store.get([1], in: .texts) == [1])
        #expect(try store.get([1], in: .numbers) == nil && store.keys(.numbers) == [])
        #expect(try store.snapshot().get([1], in: .texts) == [1])
        #expect(throws: StorageError.self) { try store.put([([5], [5])]) }
        #expect(store.failure == nil)
        store.close()
        #expect(try state() == before)
        writer.close()
        let missing = folder.path + "/nothing"
        #expect(throws: StorageError.self) { try RocksStore.openForReading(path: missing, columns: [.texts]) }
        #expect(try RocksStore.tables(in: missing) == nil)
        #expect(!FileManager.default.fileExists(atPath: missing))
    }

    @Test(arguments: [["chain", "chain.new", "chain.old"], ["chain.old"], ["chain.new", "chain.old"]])
    func backupsBesideTheDatabaseAreNeverDeleted(names: [String]) throws {
        let (folder, path) = try Self.make()
        for name in names where name != "chain" {
            try FileManager.default.copyItem(atPath: path, toPath: "\(folder.path)/\(name)")
        }
        if !names.contains("chain") { try FileManager.default.removeItem(atPath: path) }
        try RocksStore.finishReplacing(path: path)
        // The last case is an earlier release's migration, killed between its two renames.
        #expect(try Self.names(folder) == (names.count == 2 ? ["chain", "chain.old"] : names))
    }
}
