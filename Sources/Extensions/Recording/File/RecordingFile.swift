import StarlingFiles
import StarlingLibC
import Synchronization

/// A memory-mapped recording file. Copying an entry puts it in the page cache without a system call, so it survives a trap and
/// SIGKILL, though not a power failure.
///
/// It is `@unchecked Sendable`: the recorder uses it under its lock.
struct RecordingFile: @unchecked Sendable {
    private let descriptor: Int32
    private let memory: UnsafeMutableRawPointer
    private let maxBytes: Int
    private var used = 0
    /// The number of bytes allocated on disk. Writing beyond them would raise SIGBUS.
    private var allocated = 0

    /// The file grows by multiples of this.
    private static let stepBytes = 1 << 20
    /// The space reserved for the last entry.
    static let reservedBytes = 1024

    /// Creates the file, readable only by its owner. An existing recording at the path is rotated.
    init(path: String, maxBytes: Int) throws(RecordingError) {
        precondition(maxBytes > 2 * Self.reservedBytes, "the limit has room for the beginning and the end")
        try RotatedRecordings(path: path).rotate()
        let descriptor = open(path, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
        guard descriptor >= 0 else {
            throw errno == EEXIST ? .inUse(path: path) : .unwritable(path: path, reason: InputError.words(errno))
        }
        func abandon(_ number: Int32) -> RecordingError {
            unlink(path)
            close(descriptor)
            return .unwritable(path: path, reason: InputError.words(number))
        }
        flock(descriptor, LOCK_EX)
        let start = RecordingFormat.magic + [RecordingFormat.version, 0]
        guard write(descriptor, start, start.count) == start.count else { throw abandon(errno) }
        (used, allocated) = (start.count, min(Self.stepBytes, maxBytes))
        let failure = posix_fallocate(descriptor, 0, off_t(allocated))
        guard failure == 0 else { throw abandon(failure) }
        guard let memory = mmap(nil, maxBytes, PROT_READ | PROT_WRITE, MAP_SHARED, descriptor, 0), memory != MAP_FAILED
        else { throw abandon(errno) }
        (self.descriptor, self.memory, self.maxBytes) = (descriptor, memory, maxBytes)
    }

    /// - Returns: the reason why the entry doesn't fit; nil if it was written.
    mutating func append(_ body: UnsafeRawBufferPointer) -> String? {
        let needed = used + RecordingFormat.prefixBytes + body.count + Self.reservedBytes
        if needed > allocated, let failure = grow(to: needed) { return failure }
        copy(body)
        return nil
    }

    /// Writes the last entry, and closes the file.
    mutating func end(with body: UnsafeRawBufferPointer) {
        precondition(RecordingFormat.prefixBytes + body.count <= Self.reservedBytes, "the last entry is short")
        copy(body)
        memory.storeBytes(of: 1, toByteOffset: RecordingFormat.closedOffset, as: UInt8.self)
        munmap(memory, maxBytes)
        // A failure only leaves trailing zeros, which readers ignore.
        _ = ftruncate(descriptor, off_t(used))
        flock(descriptor, LOCK_UN)
        close(descriptor)
    }

    private mutating func copy(_ body: UnsafeRawBufferPointer) {
        let entry = memory + used
        UnsafeMutableRawBufferPointer(start: entry + RecordingFormat.prefixBytes, count: body.count).copyMemory(
            from: body)
        entry.storeBytes(of: RecordingFormat.checksum(body).littleEndian, toByteOffset: 4, as: UInt32.self)
        // Write the length last, so that after a crash the recording ends with a complete entry.
        atomicMemoryFence(ordering: .releasing)
        entry.storeBytes(of: UInt32(body.count).littleEndian, as: UInt32.self)
        used += RecordingFormat.prefixBytes + body.count
    }

    private mutating func grow(to needed: Int) -> String? {
        guard needed <= maxBytes else { return "the file has reached its size limit" }
        let size = min(maxBytes, (needed / Self.stepBytes + 1) * Self.stepBytes)
        var failure = EINTR
        while failure == EINTR { failure = posix_fallocate(descriptor, off_t(allocated), off_t(size - allocated)) }
        guard failure == 0 else { return "the file can't grow (\(InputError.words(failure)))" }
        allocated = size
        // Written pages stay in the file, but no longer count toward the node's resident memory.
        madvise(memory, used / Self.stepBytes * Self.stepBytes, MADV_DONTNEED)
        return nil
    }
}
