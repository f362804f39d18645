import StarlingBlocks
import StarlingFiles
import StarlingLibC

extension BlockFile {
    /// Returns the block numbers that an archive claims to have, from its first header and the count at the end of its
    /// index.
    ///
    /// - Returns: nil unless the path is an uncompressed era1 or ere file. A pipe isn't opened.
    package static func blocks(ofArchive path: String) -> Range<UInt64>? {
        var status = stat()
        guard path != "-", stat(path, &status) == 0, status.st_mode & S_IFMT == S_IFREG,
            let input = try? FileReader(path, .blocks), input.plainSize != nil,
            let file = try? FileBytes(path, input, after: [])
        else { return nil }
        var reader = EraReader(file: file, position: EraEntry.headBytes)
        guard let first = try? reader.header().number, let bytes = try? file.read(8, at: file.size - 8) else {
            return nil
        }
        let count = bytes.reversed().reduce(UInt64(0)) { $0 << 8 | UInt64($1) }
        return (1...UInt64(EraWriter.capacity)).contains(count) && first <= .max - count ? first..<first + count : nil
    }
}
