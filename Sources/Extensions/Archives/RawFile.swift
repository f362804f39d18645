import CLibCrypto
import StarlingFiles
import StarlingLibC
package import StarlingPrimitives

/// A file that is read byte for byte. `FileReader` would decompress it, which changes its hash.
final class RawFile {
    let path: String
    /// The size in bytes, or nil for a pipe or a device.
    let size: Int?
    private let descriptor: Int32

    /// - Parameter path: `-` for standard input.
    init(_ path: String) throws(ArchiveError) {
        self.path = path
        let descriptor: Int32 =
            path == "-"
            ? fcntl(STDIN_FILENO, F_DUPFD_CLOEXEC, 0) : open(path, O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else { throw .unreadable(path: path, reason: InputError.words(errno)) }
        self.descriptor = descriptor
        var status: stat = stat()
        size = fstat(descriptor, &status) == 0 && status.st_mode & S_IFMT == S_IFREG ? Int(status.st_size) : nil
    }

    deinit { close(descriptor) }

    /// Reads the next `count` bytes, or fewer at the end of the file.
    func read(_ count: Int) throws(ArchiveError) -> [UInt8] {
        guard let bytes = DescriptorIO.readFully(descriptor, count: count) else {
            throw .unreadable(path: path, reason: InputError.words(errno))
        }
        return bytes
    }

    /// Reads bytes that the file's size has promised.
    func read(exactly count: Int) throws(ArchiveError) -> [UInt8] {
        let bytes: [UInt8] = try read(count)
        guard bytes.count == count else { throw .changed(path: path) }
        return bytes
    }

    /// Returns to the start, and returns the size.
    ///
    /// - Throws: For a pipe, which can be read only once.
    func rewind() throws(ArchiveError) -> Int {
        guard let size, lseek(descriptor, 0, SEEK_SET) == 0 else {
            throw .unreadable(path: path, reason: "it is not a regular file, and must be read twice; pass a file")
        }
        return size
    }

    /// The SHA-256 of the first `count` bytes.
    func hash(first count: Int, progress: ArchiveProgress) throws(ArchiveError) -> Hash32 {
        _ = try rewind()
        var digest: RunningHash = RunningHash()
        for start in stride(from: 0, to: count, by: 1 << 18) {
            let bytes: [UInt8] = try read(exactly: min(1 << 18, count - start))
            digest.update(bytes)
            guard progress(bytes.count) else { throw .cancelled }
        }
        return digest.value
    }
}

/// An incremental SHA-256.
package struct RunningHash {
    private var context: SHA256_CTX = SHA256_CTX()

    package init() { starling_sha256_init(&context) }

    package mutating func update(_ bytes: [UInt8]) { starling_sha256_update(&context, bytes, bytes.count) }

    /// The hash of the bytes so far.
    package var value: Hash32 {
        var context: SHA256_CTX = context
        return Hash32(filledBy: { starling_sha256_final(&context, $0.baseAddress?.assumingMemoryBound(to: UInt8.self)) }
        )
    }
}
