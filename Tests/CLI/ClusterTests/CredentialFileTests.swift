import Foundation
import StarlingFiles
import Testing

@testable import StarlingNodeCommands

@Suite("Credential files")
struct CredentialFileTests {
    @Test func anExistingFileIsKept() throws {
        try ClusterLayoutTests.inFolder { path in
            try "a private key".write(toFile: path, atomically: false, encoding: .utf8)
            #expect(throws: FileError.exists(path: path)) { try CredentialFile.write([1, 2, 3], to: path) }
            #expect(try String(contentsOfFile: path, encoding: .utf8) == "a private key")
        }
    }
}
