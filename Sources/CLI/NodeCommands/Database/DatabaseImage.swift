import Foundation
import StarlingArchives
import StarlingCommandSupport
import StarlingFiles
import StarlingPrimitives
import StarlingRocksStore

/// A crash-consistent snapshot of a RocksDB database's files. Another process may be writing to the database.
///
/// RocksDB only appends to its files, and records a file in its manifest before it deletes those that the file replaces. So the
/// files that were opened while the manifest didn't change are complete. They stay readable after RocksDB has deleted them.
struct DatabaseImage {
    /// An open file, and its size when it was opened.
    struct Part {
        let name: String
        let size: UInt64
        private let handle: FileHandle

        /// Returns nil if the file doesn't exist.
        init?(_ name: String, in directory: String) throws {
            let descriptor = open("\(directory)/\(name)", O_RDONLY | O_CLOEXEC)
            let failure = errno
            if descriptor < 0, failure == ENOENT { return nil }
            guard descriptor >= 0 else {
                throw SetupError("\(directory)/\(name) can't be read: \(String(cString: strerror(failure)))")
            }
            self.name = name
            handle = FileHandle(fileDescriptor: descriptor, closeOnDealloc: true)
            size = try handle.seekToEnd()
        }

        /// Writes a durable copy that only its owner can read.
        ///
        /// - Parameter progress: receives the size of each chunk, and returns whether to continue.
        /// - Returns: the SHA-256 of the content.
        @discardableResult
        func copy(to directory: String, progress: (Int) -> Bool = { _ in true }) throws -> Hash32 {
            var hash = RunningHash()
            try AtomicFile.write(to: "\(directory)/\(name)", mode: 0o600, replacing: false) {
                (append: AtomicFile.Append) throws(FileError) in
                try read(progress: progress) { (chunk) throws(FileError) in
                    hash.update(chunk)
                    try append(chunk)
                }
            }
            return hash.value
        }

        func read(progress: (Int) -> Bool, into consume: AtomicFile.Append) throws(FileError) {
            for offset in stride(from: 0, to: Int(size), by: 4 << 20) {
                guard
                    let chunk = DescriptorIO.readFully(
                        handle.fileDescriptor, count: min(Int(size) - offset, 4 << 20), at: offset)
                else {
                    throw .failed(path: name, reason: "the original can't be read")
                }
                guard progress(chunk.count) else { throw .failed(path: name, reason: "interrupted") }
                try consume(chunk)
            }
        }
    }

    private static let maxAttempts: Int = 100

    let parts: [Part]
    /// The content of the `CommitMarker` file, which is overwritten in place.
    ///
    /// It is read first, so that it never records a commit that `parts` lack.
    let marker: [UInt8]

    init(of directory: String) throws {
        marker = Array(FileManager.default.contents(atPath: "\(directory)/\(DatabaseCheck.markerName)") ?? Data())
        for _ in 0..<Self.maxAttempts {
            let before = try Self.manifest(in: directory)
            let names = try Self.names(in: directory)
            let parts = try names.compactMap { try Part($0, in: directory) }
            // A listing may miss a write-ahead log that is created meanwhile, so list the directory again.
            let hasAllLogs = try Self.names(in: directory).allSatisfy { !$0.hasSuffix(".log") || names.contains($0) }
            if hasAllLogs, let before, let after = try Self.manifest(in: directory), before.name == after.name,
                before.size == after.size
            {
                self.parts = parts
                return
            }
            Thread.sleep(forTimeInterval: 0.02)
        }
        _ = try RocksStore.tables(in: directory)
        throw SetupError("the manifest of \(directory) changes constantly; stop the node, and try again")
    }

    private static func names(in directory: String) throws -> [String] {
        try FileManager.default.contentsOfDirectory(atPath: directory).filter {
            $0 == "CURRENT" || $0.hasPrefix("MANIFEST-") || $0.hasSuffix(".sst") || $0.hasSuffix(".log")
        }
    }

    private static func manifest(in directory: String) throws -> Part? {
        guard let name = try? String(contentsOfFile: directory + "/CURRENT", encoding: .utf8) else { return nil }
        return try Part(name.bare, in: directory)
    }
}
