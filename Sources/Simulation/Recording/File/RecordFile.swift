import Files
import Synchronization

#if canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#else
    import Darwin
#endif

/// A record that is being written, through shared memory: an entry is the kernel's as soon as it is copied, without a system call. So it
/// outlives a trap and SIGKILL, though not a power failure.
///
/// It is `@unchecked Sendable`: the recorder uses it under its lock.
struct RecordFile: @unchecked Sendable {
    private let descriptor: Int32
    private let memory: UnsafeMutableRawPointer
    private let maxBytes: Int
    private var used = 0
    /// Bytes that have their place on the disk. A write to others would end the process with SIGBUS.
    private var allocated = 0

    /// The file grows by multiples of this.
    private static let stepBytes = 1 << 20
    /// Always left for the last entry.
    static let reservedBytes = 1024

    /// Creates the file, which only its owner can read. A record that has the name gets another one.
    init(path: String, maxBytes: Int) throws(RecordError) {
        precondition(maxBytes > 2 * Self.reservedBytes, "the limit has room for the beginning and the end")
        try EarlierRecords(path: path).makeWay()
        let descriptor = open(path, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
        guard descriptor >= 0 else {
            throw errno == EEXIST ? .inUse(path: path) : .unwritable(path: path, reason: InputError.words(errno))
        }
        func abandon(_ number: Int32) -> RecordError {
            unlink(path)
            close(descriptor)
            return .unwritable(path: path, reason: InputError.words(number))
        }
        flock(descriptor, LOCK_EX)
        let start = RecordFormat.magic + [RecordFormat.version, 0]
        guard write(descriptor, start, start.count) == start.count else { throw abandon(errno) }
        (used, allocated) = (start.count, min(Self.stepBytes, maxBytes))
        let failure = posix_fallocate(descriptor, 0, off_t(allocated))
        guard failure == 0 else { throw abandon(failure) }
        guard let memory = mmap(nil, maxBytes, PROT_READ | PROT_WRITE, MAP_SHARED, descriptor, 0), memory != MAP_FAILED
        else { throw abandon(errno) }
        (self.descriptor, self.memory, self.maxBytes) = (descriptor, memory, maxBytes)
    }

    /// - Returns: why there is no room for the entry; nil if it was written.
    mutating func append(_ body: UnsafeRawBufferPointer) -> String? {
        let needed = used + RecordFormat.prefixBytes + body.count + Self.reservedBytes
        if needed > allocated, let obstacle = grow(to: needed) { return obstacle }
        copy(body)
        return nil
    }

    /// Writes the last entry, and closes the file.
    mutating func end(with body: UnsafeRawBufferPointer) {
        precondition(RecordFormat.prefixBytes + body.count <= Self.reservedBytes, "the last entry is short")
        copy(body)
        memory.storeBytes(of: 1, toByteOffset: RecordFormat.closedOffset, as: UInt8.self)
        munmap(memory, maxBytes)
        // If this fails, zeros stay at the end, which nobody reads.
        _ = ftruncate(descriptor, off_t(used))
        flock(descriptor, LOCK_UN)
        close(descriptor)
    }

    private mutating func copy(_ body: UnsafeRawBufferPointer) {
        let entry = memory + used
        UnsafeMutableRawBufferPointer(start: entry + RecordFormat.prefixBytes, count: body.count).copyMemory(from: body)
        entry.storeBytes(of: RecordFormat.checksum(body).littleEndian, toByteOffset: 4, as: UInt32.self)
        // The length comes last: if the process dies before, the record ends with the entry before this one.
        atomicMemoryFence(ordering: .releasing)
        entry.storeBytes(of: UInt32(body.count).littleEndian, as: UInt32.self)
        used += RecordFormat.prefixBytes + body.count
    }

    private mutating func grow(to needed: Int) -> String? {
        guard needed <= maxBytes else { return "the file has reached its size limit" }
        let size = min(maxBytes, (needed / Self.stepBytes + 1) * Self.stepBytes)
        var failure = EINTR
        while failure == EINTR { failure = posix_fallocate(descriptor, off_t(allocated), off_t(size - allocated)) }
        guard failure == 0 else { return "the file can't grow (\(InputError.words(failure)))" }
        allocated = size
        // What is written stays in the file, and no longer counts as the node's memory.
        madvise(memory, used / Self.stepBytes * Self.stepBytes, MADV_DONTNEED)
        return nil
    }
}
