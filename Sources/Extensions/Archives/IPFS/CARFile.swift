import StarlingFiles

/// A CARv1 archive, which `ipfs dag import` reads: a header with the root CIDs, followed by each block with its CID.
package enum CARFile {
    /// Writes the DAGs of files to an archive, and returns their CIDs. The archive gets its name only when it is complete.
    ///
    /// The header needs the roots, so the files are read twice, and `progress` adds up to twice their size. Repeated blocks are
    /// written again, which the format allows; finding them would need memory for each block.
    ///
    /// - Parameter path: The archive, which must not exist; `-` for standard output.
    package static func write(
        files: [String], to path: String, progress: ArchiveProgress = { _ in true }
    ) throws(ArchiveError) -> [CID] {
        let output: OutputFile = try ArchiveError.writing { () throws(FileError) in try OutputFile(path) }
        func writeSection(_ bytes: [UInt8]) throws(ArchiveError) {
            try ArchiveError.writing { () throws(FileError) in try output.write(bytes.count.varint + bytes) }
        }
        func root(of path: String, sink: FileDAG.Sink) throws(ArchiveError) -> CID {
            let file: RawFile = try RawFile(path)
            _ = try file.rewind()
            return try FileDAG.root(of: file, progress: progress, sink: sink)
        }
        let roots: [CID] = try files.map { path throws(ArchiveError) in try root(of: path) { _, _ in } }
        try writeSection(header(roots))
        for (path, expected) in zip(files, roots) {
            let found: CID = try root(of: path) { cid, block throws(ArchiveError) in try writeSection(cid.bytes + block)
            }
            guard found == expected else { throw .changed(path: path) }
        }
        try ArchiveError.writing { () throws(FileError) in try output.finish() }
        return roots
    }

    /// `{roots: [CID], version: 1}` in DAG-CBOR, where a CID is tag 42 on its bytes after a zero.
    private static func header(_ roots: [CID]) -> [UInt8] {
        var bytes: [UInt8] = head(5, 2) + head(3, 5) + Array("roots".utf8) + head(4, roots.count)
        for root in roots { bytes += head(6, 42) + head(2, root.bytes.count + 1) + [0] + root.bytes }
        return bytes + head(3, 7) + Array("version".utf8) + head(0, 1)
    }

    /// The shortest CBOR head of a major type with an argument below 2^32 (RFC 8949, section 3).
    private static func head(_ major: UInt8, _ value: Int) -> [UInt8] {
        guard value >= 24 else { return [major << 5 | UInt8(value)] }
        let width: Int = value < 1 << 8 ? 0 : value < 1 << 16 ? 1 : 2
        let digits: [UInt8] = (0..<1 << width).reversed().map { UInt8(truncatingIfNeeded: value >> (8 * $0)) }
        return [major << 5 | UInt8(24 + width)] + digits
    }
}
