import CRocksDB
import StarlingKeyValue
import StarlingLibC

/// The content of the file COMMITTED: how far a database's write-ahead log and manifest must reach.
///
/// RocksDB tracks only closed logs, and mistakes a truncated current log or manifest for the result of a power failure.
/// The marker is only a lower bound, so it needs no fsync itself. A missing or damaged marker is ignored.
struct CommitMarker: Equatable {
    /// A prefix of a manifest.
    struct Manifest: Equatable {
        var number: UInt64 = 0
        var size: UInt64 = 0
        var checksum: UInt64 = .fnvBasis
    }

    /// The number of the last durable batch.
    var synced: UInt64 = 0
    /// The number of the last batch that is durable, or after which another batch was written.
    var written: UInt64 = 0
    var manifest: Manifest = .init()

    /// A hash of the kernel's boot ID when the batches were written. It changes after a power failure.
    var boot: UInt64 = Self.currentBoot

    static let byteCount: Int = 56
    static let currentBoot: UInt64 = .fnvBasis.hashing([UInt8](startOf: "/proc/sys/kernel/random/boot_id"))

    /// Seven little-endian integers, the last of which is a checksum of the others.
    var bytes: [UInt8] {
        let fields = [synced, written, manifest.number, manifest.size, manifest.checksum, boot].flatMap(
            \.littleEndianBytes)
        return fields + UInt64.fnvBasis.hashing(fields).littleEndianBytes
    }
}

extension CommitMarker {
    init?(_ bytes: [UInt8]) {
        guard bytes.count == Self.byteCount else { return nil }
        let fields = (0..<6).map { UInt64(littleEndianBytes: bytes[(8 * $0)...].prefix(8)) }
        self.init(
            synced: fields[0], written: fields[1],
            manifest: Manifest(number: fields[2], size: fields[3], checksum: fields[4]), boot: fields[5])
        guard self.bytes == bytes else { return nil }
    }
}

extension CommitMarker.Manifest {
    /// Creates an empty prefix of the manifest that the file CURRENT names.
    init(currentIn directory: String) {
        let name = String(decoding: [UInt8](startOf: directory + "/CURRENT"), as: UTF8.self)
        self.init(number: UInt64(name.filter(\.isNumber)) ?? 0)
    }

    func path(in directory: String) -> String {
        "\(directory)/MANIFEST-" + String(repeating: "0", count: max(0, 6 - "\(number)".count)) + "\(number)"
    }

    /// Returns the prefix extended up to the offset `end`, and whether the manifest could be synced to disk.
    func extended(to end: UInt64, in directory: String) -> (prefix: Self, isDurable: Bool) {
        let descriptor = open(path(in: directory), O_RDONLY | O_CLOEXEC)
        defer { close(descriptor) }
        var prefix = self
        while prefix.size < end {
            let chunk = [UInt8](reading: descriptor, count: Int(min(end - prefix.size, 1 << 20)), at: prefix.size)
            guard !chunk.isEmpty else { break }
            prefix.size += UInt64(chunk.count)
            prefix.checksum = prefix.checksum.hashing(chunk)
        }
        return (prefix, fsync(descriptor) == 0)
    }
}

/// The open file of a `CommitMarker`. Its lock keeps other processes from checking or writing the database.
final class CommitFile {
    private let directory: String
    private var descriptor: Int32
    private(set) var marker: CommitMarker?

    /// - Throws: `locked`.
    init(in directory: String, isReadOnly: Bool = false) throws(StorageError) {
        self.directory = directory
        let path = "\(directory)/\(DatabaseCheck.markerName)"
        descriptor = isReadOnly ? -1 : open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0o644)
        if descriptor < 0 { descriptor = open(path, O_RDONLY | O_CLOEXEC) }
        if flock(descriptor, (isReadOnly ? LOCK_SH : LOCK_EX) | LOCK_NB) != 0, errno == EWOULDBLOCK {
            throw .locked(path: directory)
        }
        marker = CommitMarker([UInt8](reading: descriptor, count: CommitMarker.byteCount, at: 0))
    }

    deinit { release() }

    func release() {
        // A child process shares the descriptor until its exec.
        flock(descriptor, LOCK_UN)
        close(exchange(&descriptor, with: -1))
    }

    /// Rewrites and syncs the marker for a batch number, which may be lower than the recorded one.
    func reset(to batch: UInt64) throws(StorageError) {
        marker = CommitMarker(manifest: .init(currentIn: directory))
        guard !record(batch, isDurable: true) || fsync(descriptor) != 0 else { return }
        // The descriptor is read-only if the file couldn't be opened for writing.
        let reason = String(cString: strerror(errno == EBADF ? EACCES : errno))
        throw RocksStatus.error("while writing \(directory)/\(DatabaseCheck.markerName): \(reason)", directory)
    }

    /// Advances the marker to a batch. If this fails, the previous marker remains, and is still a valid lower bound.
    @discardableResult
    func record(_ batch: UInt64, isDurable: Bool) -> Bool {
        guard var next = marker else { return false }
        next.written = max(next.written, batch)
        if isDurable { next.synced = batch }
        var status = stat()
        if stat(next.manifest.path(in: directory), &status) != 0 {
            next.manifest = .init(currentIn: directory)
        } else if status.st_size > next.manifest.size,
            case (let prefix, true) = next.manifest.extended(to: UInt64(status.st_size), in: directory)
        {
            next.manifest = prefix
        }
        marker = next
        return pwrite(descriptor, next.bytes, CommitMarker.byteCount, 0) == CommitMarker.byteCount
    }
}

extension UInt64 {
    fileprivate static let fnvBasis: UInt64 = 0xcbf2_9ce4_8422_2325

    /// Continues an FNV-1a hash.
    fileprivate func hashing(_ bytes: [UInt8]) -> UInt64 { bytes.reduce(self) { ($0 ^ UInt64($1)) &* 0x100_0000_01b3 } }

    var littleEndianBytes: [UInt8] { withUnsafeBytes(of: littleEndian) { Array($0) } }

    init(littleEndianBytes bytes: some Sequence<UInt8>) { self = bytes.reversed().reduce(0) { $0 << 8 | UInt64($1) } }
}

extension [UInt8] {
    fileprivate init(startOf path: String) {
        let descriptor = open(path, O_RDONLY | O_CLOEXEC)
        defer { close(descriptor) }
        self.init(reading: descriptor, count: 64, at: 0)
    }

    /// Reads up to `count` bytes at an offset. The result is empty after an error.
    fileprivate init(reading descriptor: Int32, count: Int, at offset: UInt64) {
        self.init(unsafeUninitializedCapacity: count) {
            $1 = Swift.max(0, pread(descriptor, $0.baseAddress, count, off_t(offset)))
        }
    }
}
