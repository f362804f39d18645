package import StarlingPrimitives

/// Checksums of whole files.
package enum FileChecksum {
    /// Hashes a file as it is, without decompressing it. Cancelling the task stops it.
    package static func sha256(of path: String) throws(ArchiveError) -> Hash32 {
        let file = try RawFile(path)
        return try file.hash(first: file.rewind()) { _ in !Task.isCancelled }
    }
}
