import Foundation
import StarlingFiles
import Synchronization

/// A file of lines that is open for appending. It is closed when its last sync has released it.
///
/// A file that gets many appends is preallocated with empty lines, which the next appends overwrite. Most syncs then
/// write no metadata, which saves a third of their time. `fallocate` doesn't achieve that.
final class AppendOnlyFile: Sendable {
    private struct State {
        /// The offset of the next line.
        var end: Int = 0
        /// The file's size after the last append.
        var size: Int = 0
        var appends: Int = 0
        var nextPathCheck: ContinuousClock.Instant = .now

        var isBusy: Bool { appends > 16 }
    }

    private static let padding: [UInt8] = .init(repeating: JournalFormat.lineFeed, count: 64 << 10)

    let descriptor: Int32
    private let path: String
    private let identity: (dev_t, ino_t)
    private let isEntrySynced: Atomic<Bool> = .init(false)
    private let state: Mutex<State> = .init(State())

    /// Opens or creates the file.
    init(path: String) throws(FileError) {
        let descriptor: Int32 = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0o600)
        guard descriptor >= 0 else { throw FileError(errno, path) }
        var status: stat = stat()
        fstat(descriptor, &status)
        self.descriptor = descriptor
        self.path = path
        identity = (status.st_dev, status.st_ino)
    }

    deinit { close(descriptor) }

    /// The end of the last append.
    var end: Int { state.withLock { $0.end } }

    /// The number of preallocated bytes after `end`.
    var spareBytes: Int { state.withLock { $0.size - $0.end } }

    /// Whether the file still has its path: it wasn't deleted, renamed or replaced.
    var isAtPath: Bool {
        var status: stat = stat()
        return stat(path, &status) == 0 && (status.st_dev, status.st_ino) == identity
    }

    /// Like `isAtPath`, but a busy file is checked only every 20 ms.
    ///
    /// After a `stat`, Linux gives the next write a new timestamp, which the sync would have to store.
    func checkPath() -> Bool {
        let now: ContinuousClock.Instant = .now
        if state.withLock({ $0.isBusy && now < $0.nextPathCheck }) { return true }
        guard isAtPath else { return false }
        state.withLock { $0.nextPathCheck = now + .milliseconds(20) }
        return true
    }

    /// Appends all of `bytes`, or nothing, and returns their end.
    func append(_ bytes: [UInt8]) throws(FileError) -> Int {
        try state.withLock { (state) throws(FileError) in
            let size = Int(lseek(descriptor, 0, SEEK_END))
            guard size >= 0 else { throw FileError(errno, path) }
            // The file was just opened, or another process has changed it.
            if size != state.size {
                state.end = size
                state.size = size
            }
            try write(bytes, &state)
            state.end += bytes.count
            state.appends += 1
            if state.isBusy, state.end == state.size, bytes.count < Self.padding.count / 4 {
                // The lines are stored even if the disk has no space for more.
                try? write(Self.padding, &state)
            }
            return state.end
        }
    }

    /// Writes after the last line. After an error, the file ends with that line.
    private func write(_ bytes: [UInt8], _ state: inout State) throws(FileError) {
        guard DescriptorIO.writeFully(descriptor, bytes[...], at: state.end) else {
            let error = FileError(errno, path)
            _ = ftruncate(descriptor, off_t(state.end))
            state.size = state.end
            throw error
        }
        state.size = max(state.size, state.end + bytes.count)
    }

    /// Blocks until the content is on the disk, and the directory entry too.
    func sync() throws(FileError) {
        guard fsync(descriptor) == 0 else { throw FileError(errno, path) }
        if !isEntrySynced.exchange(true, ordering: .relaxed) { AtomicFile.syncEntry(of: path) }
    }
}
