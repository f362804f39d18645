import CommandSupport
package import Files
import Foundation
import Primitives

/// The file in which `validators resume` leaves its override for a stopped node. It counts for the next start only.
package struct PendingOverride {
    let directory: String

    package init(directory: String) {
        self.directory = directory
    }

    private var path: String { directory + "/resume-after" }

    package func leave(head: UInt64) throws(FileError) { try AtomicFile.write("\(head)\n".utf8, to: path) }

    /// Deletes the file, and returns its block number; nil if there is no file.
    func take() throws -> UInt64? {
        guard FileManager.default.fileExists(atPath: path) else { return nil }
        guard let head = UInt64(try InputFile.text(path, .key).bare) else {
            throw SetupError("\(path) is damaged; delete it, and run '\(Program.name) validators resume' again")
        }
        guard unlink(path) == 0 else { throw FileError(errno, path) }
        try AtomicFile.sync(directory)
        return head
    }
}
