import NIOCore
import NIOPosix
import StarlingLibC

/// Describes errors of SwiftNIO for users.
package enum SocketFailure {
    /// A short description, from the operating system if it gave one.
    package static func describe(_ error: any Error) -> String {
        switch error {
        case let error as IOError: String(cString: strerror(error.errnoCode))
        case let error as NIOConnectionError:
            error.connectionErrors.first.map { describe($0.error) } ?? "no address found for '\(error.host)'"
        case let error as SocketAddressError.UnknownHost: "no address found for '\(error.host)'"
        case is PrivateSocket.OccupiedPath: "a file that isn't a socket is there"
        case is ChannelError: "the connection was closed"
        default: "the socket failed"
        }
    }

    /// Whether the error says that a host name has no address.
    package static func isUnknownHost(_ error: any Error) -> Bool {
        error is SocketAddressError.UnknownHost || error as? SocketAddressError == .unsupported
    }
}

/// Whether a dial failed because its source port is unavailable, or its source address has the wrong family.
func isSourcePortUnusable(_ error: any Error) -> Bool {
    (error as? IOError).map { [EADDRINUSE, EADDRNOTAVAIL, EINVAL, EAFNOSUPPORT].contains($0.errnoCode) } ?? false
}

extension NIOBSDSocket.Option {
    static var reusePort: Self { Self(rawValue: SO_REUSEPORT) }
}
