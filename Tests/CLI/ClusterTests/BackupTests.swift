import Foundation
import StarlingBlocks
import StarlingExecution
import StarlingFiles
import StarlingKeyValue
import StarlingRocksStore
import StarlingStorage
import StarlingTestIO
import Testing

@testable import StarlingCommandSupport
@testable import StarlingNodeCommands

@Suite("Backups")
final class BackupTests {
    private let directory = TemporaryDirectory()
    private var root: String { directory.path }

    @Test func anImageIsConsistentWhileTheDatabaseIsWrittenAndCompacted() async throws {
        let columns = [Column("flushed"), Column("logged")]
        let store = try RocksStore.open(path: root + "/live", columns: columns)
        defer { store.close() }
        @Sendable func write(_ number: Int) throws {
            var batch = WriteBatch()
            for column in columns { batch.put(column, [0], Array("\(number)".utf8)) }
            try store.write(batch, durable: false)
            if number.isMultiple(of: 50) { try store.compact(columns[0]) }
        }
        func numbers(_ store: RocksStore) throws -> [Int] {
            try columns.map { try store.get([0], in: $0).flatMap { Int(String(decoding: $0, as: UTF8.self)) } ?? -1 }
        }
        try write(0)
        let writer = Task.detached {
            for number in 1..<5_000 where !Task.isCancelled { try write(number) }
        }
        for index in 0..<10 {
            let before = try numbers(store)[0]
            let image = try DatabaseImage(of: root + "/live")
            try store.compact(columns[0])
            try Folder.make("\(root)/\(index)")
            for part in image.parts { try part.copy(to: "\(root)/\(index)") }
            let copied = try numbers(RocksStore.open(path: "\(root)/\(index)", columns: columns))
            #expect(copied[0] == copied[1] && copied[0] >= before)
        }
        writer.cancel()
        try await writer.value
    }

    @Test func aCopyReplacesNothingAndLeavesNothingWhenInterrupted() throws {
        let store = try RocksStore.open(path: root + "/node/chain", columns: DatabaseCommand.Target.columns)
        defer { store.close() }
        try GenesisState.commit(.devnet(), into: ChainStore(store))
        for name in ["nodekey", "transactions"] { try AtomicFile.write("old".utf8, to: "\(root)/node/\(name)") }
        let copy = DataDirectoryCopy(source: root + "/node", target: root + "/copy", isBackup: true)
        #expect(throws: FileError.self) { try copy.run { _ in false } }
        #expect(try FileManager.default.contentsOfDirectory(atPath: copy.target) == [])
        try AtomicFile.write("new".utf8, to: copy.target + "/nodekey")
        #expect(try copy.run() == 0)
        #expect(
            try ["/nodekey", "/transactions"].map { try InputFile.text(copy.target + $0, .key) } == ["new", "old"])
        #expect(throws: SetupError.self) { try copy.run() }
    }

    @Test func aKilledRestoreIsRefusedUntilItIsRepeated() throws {
        let columns = DatabaseCommand.Target.columns
        try GenesisState.commit(
            .devnet(), into: ChainStore(RocksStore.open(path: root + "/node/chain", columns: columns)))
        let killed = root + "/killed"
        _ = try DataDirectoryCopy(source: root + "/node", target: root + "/copy").run { [root] _ in
            try? FileManager.default.copyItem(atPath: root + "/copy", toPath: killed)
            return true
        }
        let folder = ChainFolder(path: killed + "/chain", columns: columns) { _ in }
        #expect(throws: SetupError.self) { try folder.open(isStopped: { false }) }
        let restore = DataDirectoryCopy(source: root + "/node", target: killed)
        #expect(throws: FileError.self) { try restore.run { _ in false } }
        #expect(throws: SetupError.self) { try folder.open(isStopped: { false }) }
        _ = try restore.run()
        #expect(try FileManager.default.contentsOfDirectory(atPath: killed) == ["chain"])
        #expect(try folder.open(isStopped: { false }) != nil)
    }

    @Test(arguments: DerivedTables.all) func aLostIndexIsReplacedEvenAfterAnInterruption(_ index: Column) throws {
        let path = root + "/chain"
        let folder = ChainFolder(path: path, columns: DatabaseCommand.Target.columns) { _ in }
        let store = try #require(try folder.open(isStopped: { false }))
        let genesis = try GenesisState.commit(.devnet(), into: ChainStore(store))
        var batch = WriteBatch()
        batch.put(index, [1], [1])
        try store.write(batch, durable: true)
        try store.compact(index)
        store.close()
        for name in try FileManager.default.contentsOfDirectory(atPath: path) where name.hasSuffix(".sst") {
            unlink("\(path)/\(name)")
        }
        let repair = DatabaseRepair(path: path)
        #expect(throws: Interruption.self) {
            try repair.run(acceptsLoss: false) { _, _ in (try? repair.checkFinished()) != nil }
        }
        #expect(throws: SetupError.self) { try folder.open(isStopped: { false }) }
        #expect(try repair.run(acceptsLoss: false) { _, _ in true }.count == 1)
        let chain = ChainStore(try #require(try folder.open(isStopped: { false })))
        #expect(try chain.head()?.hash == genesis.hash && chain.store.get([1], in: index) == nil)
    }
}
