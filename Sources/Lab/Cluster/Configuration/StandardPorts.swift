import Foundation

/// A lock on the standard JSON-RPC ports, which wallets and scripts expect: 8545 and the following ones.
///
/// Only one of a user's clusters holds it at a time. Otherwise two clusters that start together would both find the
/// ports free. The operating system releases it when the process exits for any reason.
final class StandardPorts {
    static let first: UInt16 = 8545

    private let lock: Int32

    /// Each network namespace has its own ports, and so its own lock.
    private static var defaultLockFile: String {
        var namespace = stat()
        return UnixSocket.folder + "/rpc-ports"
            + (stat("/proc/self/ns/net", &namespace) == 0 ? "-\(namespace.st_ino)" : "")
    }

    /// Takes the lock; nil if another cluster holds it, or if the lock file can't be opened.
    init?(lockFile: String = defaultLockFile) {
        guard UnixSocket.isOwnFolder else { return nil }
        let lock = open(lockFile, O_RDWR | O_CREAT | O_CLOEXEC, 0o600)
        guard lock >= 0 else { return nil }
        guard flock(lock, LOCK_EX | LOCK_NB) == 0 else {
            close(lock)
            return nil
        }
        self.lock = lock
    }

    deinit { close(lock) }
}
