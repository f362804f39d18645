import Foundation
import StarlingEthRuntime
import StarlingFiles

/// The directory of a cluster, with a lock that shows that the cluster is running.
///
/// The operating system releases the lock when the process exits for any reason.
final class ClusterFolder {
    let path: String
    let isTemporary: Bool
    private let lock: Int32

    private static let prefix = "starling-cluster-"

    /// Locks the directory, and creates it if it doesn't exist. If `datadir` is nil, the directory is temporary.
    init(datadir: String?) throws(ClusterError) {
        isTemporary = datadir == nil
        if let datadir {
            path = UserPath(datadir).absolute
        } else {
            Self.removeOld()
            path = NSTemporaryDirectory().trimmingSuffix("/") + "/" + Self.prefix + UUID().uuidString.prefix(8)
        }
        do throws(FileError) {
            try Folder.makePrivate(path)
        } catch {
            throw .folder("\(error)")
        }
        guard let lock = try Self.take(path) else { throw .inUse(folder: path) }
        self.lock = lock
        // A failed write is harmless: without the mark, `removeOld` only leaves the directory behind.
        if isTemporary { _ = OutputDescriptor(lock).write(Array(ClusterEnvironment.temporaryMark.utf8)) }
        guard isTemporary || ftruncate(lock, 0) == 0 else { throw .folder("\(FileError(errno, path))") }
    }

    deinit { close(lock) }

    /// Removes the directory and its content, if it is temporary.
    func remove() {
        if isTemporary { try? FileManager.default.removeItem(atPath: path) }
    }

    /// Whether a `MembershipChange` is in progress. A change locks the directory rather than the lock file.
    var isChanging: Bool {
        let directory = open(path, O_RDONLY | O_CLOEXEC)
        defer { close(directory) }
        return flock(directory, LOCK_EX | LOCK_NB) != 0
    }

    /// Whether the directory has no files except the lock file.
    var isEmpty: Bool {
        let files = (try? FileManager.default.contentsOfDirectory(atPath: path)) ?? []
        return files.allSatisfy { $0 == ClusterEnvironment.lockName }
    }

    /// Opens and locks the lock file; nil if another process holds the lock.
    private static func take(_ folder: String) throws(ClusterError) -> Int32? {
        let path = folder + "/" + ClusterEnvironment.lockName
        let descriptor = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0o600)
        guard descriptor >= 0 else {
            throw .folder("\(path) can't be written: \(String(cString: strerror(errno)))")
        }
        guard flock(descriptor, LOCK_EX | LOCK_NB) == 0 else {
            close(descriptor)
            return nil
        }
        return descriptor
    }

    /// Removes the temporary directories of clusters that have exited, except the newest.
    ///
    /// The newest belongs to the last failure, whose logs may still be needed.
    private static func removeOld() {
        let files = FileManager.default
        let temporary = NSTemporaryDirectory().trimmingSuffix("/")
        let ended = ((try? files.contentsOfDirectory(atPath: temporary)) ?? [])
            .filter { $0.hasPrefix(prefix) }
            .map { (path: temporary + "/" + $0, date: changed(temporary + "/" + $0)) }
            .filter { folder in
                guard let attributes = try? files.attributesOfItem(atPath: folder.path),
                    (attributes[.ownerAccountID] as? NSNumber)?.uint32Value == getuid(),
                    ClusterEnvironment.hasTemporaryMark(folder.path),
                    let lock = try? take(folder.path)
                else { return false }
                close(lock)
                return true
            }
            .sorted { $0.date < $1.date }
        for folder in ended.dropLast() { try? files.removeItem(atPath: folder.path) }
    }

    private static func changed(_ path: String) -> Date {
        (try? FileManager.default.attributesOfItem(atPath: path)[.modificationDate] as? Date) ?? .distantPast
    }
}

extension String {
    /// The string without the suffix, unless that is the whole string.
    func trimmingSuffix(_ suffix: String) -> String {
        hasSuffix(suffix) && count > suffix.count ? String(dropLast(suffix.count)) : self
    }
}
