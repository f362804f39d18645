import NIOCore
import NIOPosix

#if canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#else
    import Darwin
#endif

/// Describes errors of SwiftNIO for users.
package enum SocketFailure {
    /// A short description, from the operating system if it gave one.
    package static func words(_ error: any Error) -> String {
        switch error {
        case let error as IOError: String(cString: strerror(error.errnoCode))
        case let error as NIOConnectionError:
            error.connectionErrors.first.map { words($0.error) } ?? "no address found for '\(error.host)'"
        case let error as SocketAddressError.UnknownHost: "no address found for '\(error.host)'"
        case is ChannelError: "the connection was closed"
        default: "the socket failed"
        }
    }

    /// Whether the error says that a host name has no address.
    package static func isUnknownHost(_ error: any Error) -> Bool {
        error is SocketAddressError.UnknownHost || error as? SocketAddressError == .unsupported
    }
}

/// Whether a connection can't come from the port that was asked for, or not go to the family of its address.
func isPortTaken(_ error: any Error) -> Bool {
    (error as? IOError).map { [EADDRINUSE, EADDRNOTAVAIL, EINVAL, EAFNOSUPPORT].contains($0.errnoCode) } ?? false
}

extension NIOBSDSocket.Option {
    static var sharedPort: Self { Self(rawValue: SO_REUSEPORT) }
}
