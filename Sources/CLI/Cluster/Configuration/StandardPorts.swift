import Foundation

/// The right to the ports where wallets and scripts look for JSON-RPC: 8545 and those after it.
///
/// Only one cluster of a user has it at a time. Otherwise two clusters that start together would both find the ports
/// free. The system takes it back when the process ends for any reason.
final class StandardPorts {
    static let first: UInt16 = 8545

    private let lock: Int32

    /// Each network namespace has its own ports, and so its own lock.
    private static var defaultLockFile: String {
        var namespace = stat()
        return UnixSocket.folder + "/rpc-ports"
            + (stat("/proc/self/ns/net", &namespace) == 0 ? "-\(namespace.st_ino)" : "")
    }

    /// Nil if another cluster has it.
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
