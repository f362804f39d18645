import Foundation
import StarlingArchives
import StarlingCommandSupport
import StarlingFiles
import StarlingPrimitives

/// A backup's checksum file, `chain/SHA256SUMS`, in the format of `sha256sum`. Backups of earlier releases have none.
struct BackupChecksums {
    /// The directory of the database, to which the names are relative.
    let directory: String

    private var path: String { directory + "/SHA256SUMS" }
    var exists: Bool { FileManager.default.fileExists(atPath: path) }

    func write(_ hashes: [String: Hash32]) throws(FileError) {
        try AtomicFile.write(
            hashes.sorted { $0.key < $1.key }.map { "\(Hex.encode($1.bytes))  \($0)\n" }.joined().utf8, to: path)
    }

    /// Deletes the checksum file. Call it before the database changes, which would invalidate the checksums.
    func remove() throws {
        guard exists else { return }
        guard unlink(path) == 0 else { throw FileError(errno, path) }
    }

    /// Checks all listed files. A missing file outside the database is only a warning, because users leave the node key out on purpose.
    ///
    /// - Parameters:
    ///   - isDataDirectory: whether the backup is in use as a data directory. Files outside the database are then
    ///     skipped, because the node may have its own.
    ///   - progress: receives the completed share, and returns whether to continue.
    func verify(isDataDirectory: Bool = false, warn: (String) -> Void, progress: (Double) -> Bool) throws {
        guard exists else { return }
        let lines = String(decoding: try Data(contentsOf: URL(fileURLWithPath: path)), as: UTF8.self).split(
            separator: "\n")
        for (index, line) in lines.enumerated() {
            // A line is 64 hex digits, two spaces, and the file name.
            let name = String(line.dropFirst(66))
            guard let expected = Hash32(hex: line.prefix(64)), !name.isEmpty else {
                throw damage("line \(index + 1) of \(path) is malformed")
            }
            if isDataDirectory, name.hasPrefix("../") { continue }
            let file = "\(directory)/\(name)"
            guard let part = try DatabaseImage.Part(name, in: directory) else {
                guard name.hasPrefix("../") else { throw damage("\(file) is missing") }
                warn("the backup has lost its file \(file)")
                continue
            }
            var hash = RunningHash()
            try part.read(progress: { _ in progress(Double(index) / Double(lines.count)) }, into: { hash.update($0) })
            guard hash.value == expected else { throw damage("\(file) doesn't match its checksum") }
        }
    }

    private func damage(_ problem: String) -> SetupError {
        SetupError(
            "the backup is damaged: \(problem); use another backup, or delete \(path) if you or an earlier release changed the files"
        )
    }
}
