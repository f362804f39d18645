import Foundation
import StarlingKeyValue
import StarlingTestIO
import Testing

@testable import StarlingRocksStore

/// A disk that takes no more.
@Suite("Writes that fail")
struct RocksErrorTests {
    @Test(
        "what RocksDB says becomes a sentence with what to do",
        arguments: [
            (
                "IO error: No space left on device: While appending to file: /d/000032.log: No space left on device",
                "the disk is full; free some space (while appending to file /d/000032.log)"
            ),
            (
                "IO error: While appending to file: /d/000032.log: Disk quota exceeded",
                "the database failed: the disk quota is exceeded; free some space and restart (while appending to file "
                    + "/d/000032.log)"
            ),
            (
                "IO error: While renaming a file to /d/LOG.old.1: /d/LOG: Permission denied",
                "this user can't write to the database in /d; change the owner of the files, or choose another datadir "
                    + "(Permission denied)"
            ),
            (
                "Corruption: Corruption: IO error: No such file or directory: While open a file for random read: "
                    + "/d/000045.ldb: No such file or directory in file /d/MANIFEST-000084",
                "the database is damaged; unless 'starling db repair' fixes it, restore DATADIR/chain from a backup or, if other nodes have the full "
                    + "chain, move it away and sync again (/d/000045.sst is missing)"
            ),
            (
                "Corruption: Missing WAL with log number: 4.",
                "the database is damaged; unless 'starling db repair' fixes it, restore DATADIR/chain from a backup or, if other nodes have the full "
                    + "chain, move it away and sync again (missing WAL with log number 4.)"
            ),
        ])
    func sentences(text: String, sentence: String) {
        #expect("\(RocksStatus.error(text, "/d"))" == sentence)
    }

    /// After a write that failed there is no other, however much room there is again; what was written is read, and the
    /// next one who opens the database has it.
    @Test func nothingIsWrittenAfterAFailure() async throws {
        let folder = TemporaryDirectory()
        let path = folder.path
        await #expect(processExitsWith: .success) { [path = path as String] in
            try await RocksErrorTests.failAWrite(path)
        }
        let store = try RocksStore.open(path: path)
        #expect(try store.keys() == [[1]] && store.failure == nil)
        try store.put([([4], [4])])
    }

    private static func failAWrite(_ path: String) async throws {
        let (told, continuation) = AsyncStream.makeStream(of: StorageError?.self)
        let store = try RocksStore.open(path: path) { continuation.yield($0) }
        try store.put([([1], [1])])
        // No file may be longer: as a full disk does, the system takes a part and then no more.
        signal(SIGXFSZ, SIG_IGN)
        setMaxFileSize(100_000)
        #expect(throws: StorageError.self) { try store.put([([2], [UInt8](repeating: 2, count: 200_000))]) }
        setMaxFileSize(nil)
        let failure = try #require(store.failure)
        #expect(throws: failure) { try store.put([([3], [3])]) }
        #expect(try store.keys() == [[1]])
        store.close()
        continuation.finish()
        var failures: [StorageError?] = []
        for await error in told { failures.append(error) }
        #expect(failures == [failure])
    }

    /// - Parameter bytes: nil for as much as may be.
    private static func setMaxFileSize(_ bytes: rlim_t?) {
        let kind = __rlimit_resource_t(RLIMIT_FSIZE.rawValue)
        var limit = rlimit()
        getrlimit(kind, &limit)
        limit.rlim_cur = bytes ?? limit.rlim_max
        setrlimit(kind, &limit)
    }
}
