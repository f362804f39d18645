import Foundation
import StarlingFiles
import StarlingTestIO
import Testing

@testable import StarlingEthRPC

struct JournalFormatTests {
    /// Root can read any file, so this thread accesses files as `nobody` meanwhile.
    private func withoutPrivileges(_ body: () -> Void) throws {
        guard geteuid() == 0 else { return body() }
        let symbol = try #require(dlsym(dlopen(nil, RTLD_NOW), "setfsuid"))
        let setFileUser = unsafeBitCast(symbol, to: (@convention(c) (UInt32) -> Int32).self)
        _ = setFileUser(65_534)
        body()
        _ = setFileUser(0)
    }

    @Test func anUnreadableJournalIsNotReplaced() throws {
        let directory = TemporaryDirectory()
        let path = directory.path("journal")
        try AtomicFile.write([1], to: path, mode: 0)
        chmod(directory.path, 0o777)
        try withoutPrivileges {
            var lines: [JournalFormat.Line] = []
            #expect(throws: FileError.self) { try JournalFormat.rewrite(path, start: [], lines: &lines) }
        }
        chmod(path, 0o600)
        #expect(FileManager.default.contents(atPath: path) == Data([1]))
    }
}
