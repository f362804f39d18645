import NIOCore
import StarlingLibC

/// Unix sockets to which only the process's own user can connect.
package enum PrivateSocket {
    #if canImport(Glibc)
        private static let streamType: Int32 = Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue)
    #else
        private static let streamType: Int32 = SOCK_STREAM
    #endif

    /// Returns a socket that is bound to `path` with mode 0600, and doesn't listen yet. Replaces a socket file at that path.
    package static func bound(to path: String) throws -> Int32 {
        let address = try SocketAddress(unixDomainSocketPath: path)
        var status = stat()
        if stat(path, &status) == 0 {
            guard status.st_mode & S_IFMT == S_IFSOCK else { throw OccupiedPath() }
            unlink(path)
        }
        let descriptor = socket(AF_UNIX, streamType, 0)
        guard descriptor >= 0 else { throw IOError(errnoCode: errno, reason: "socket") }
        guard address.withSockAddr({ bind(descriptor, $0, socklen_t($1)) }) == 0, chmod(path, 0o600) == 0 else {
            let error = IOError(errnoCode: errno, reason: "bind")
            close(descriptor)
            throw error
        }
        return descriptor
    }

    /// Something other than a socket is at the path.
    struct OccupiedPath: Error {}
}
