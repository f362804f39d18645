import NIOCore
import StarlingLibC

/// A transport protocol that a node listens on.
public enum ListeningProtocol: String, Sendable, Hashable {
    /// Discovery.
    case udp = "UDP"
    /// RLPx connections of peers.
    case tcp = "TCP"
}

/// An error from binding a socket. The description includes the remedy.
public enum BindError: Error, Sendable, Hashable, CustomStringConvertible {
    /// Another process listens on the port.
    case portInUse(ListeningProtocol, host: String, port: UInt16)
    /// The user may not use the port; on most systems ports below 1024 are reserved for root.
    case notPermitted(ListeningProtocol, host: String, port: UInt16)
    /// No network interface of this machine has the address.
    case addressNotAvailable(ListeningProtocol, host: String, port: UInt16)
    /// Any other error, with the description of the operating system.
    case failed(ListeningProtocol, host: String, port: UInt16, reason: String)
    /// Another process listens on the Unix socket.
    case pathInUse(String)
    /// The Unix socket can't be created or bound.
    case pathFailed(String, reason: String)

    package init(_ error: any Error, _ transport: ListeningProtocol, host: String, port: UInt16) {
        switch (error as? IOError)?.errnoCode {
        case EADDRINUSE: self = .portInUse(transport, host: host, port: port)
        case EACCES, EPERM: self = .notPermitted(transport, host: host, port: port)
        case EADDRNOTAVAIL, EAFNOSUPPORT: self = .addressNotAvailable(transport, host: host, port: port)
        case _ where SocketFailure.isUnknownHost(error): self = .addressNotAvailable(transport, host: host, port: port)
        default: self = .failed(transport, host: host, port: port, reason: SocketFailure.describe(error))
        }
    }

    /// Binds on a host, and on IPv4 alone if the host is `::` and the machine has no IPv6.
    static func withIPv4Fallback<Sockets>(
        _ host: String, isolation: isolated (any Actor)? = #isolation,
        _ bind: (_ host: String) async throws(BindError) -> Sockets
    ) async throws(BindError) -> Sockets {
        do throws(BindError) {
            return try await bind(host)
        } catch .addressNotAvailable where host == "::" {
            return try await bind("0.0.0.0")
        }
    }

    public var description: String {
        switch self {
        case .portInUse(let transport, let host, let port):
            "\(transport.rawValue) port \(port) on \(host) is in use by another node "
                + "or process. Stop that process, or choose another port for this node."
        case .notPermitted(let transport, let host, let port):
            "permission denied for \(transport.rawValue) port \(port) on \(host): choose a port of 1024 or above."
        case .addressNotAvailable(let transport, let host, let port):
            "can't listen on \(transport.rawValue) port \(port): \(host) is not an address "
                + "of this machine. Choose 0.0.0.0, or the address of one of its interfaces."
        case .failed(let transport, let host, let port, let reason):
            "can't listen on \(transport.rawValue) port \(port) of \(host): \(reason)"
        case .pathInUse(let path):
            "another process is listening on the Unix socket \(path). Stop that process, or choose another path."
        case .pathFailed(let path, let reason): "can't listen on the Unix socket \(path): \(reason)"
        }
    }
}
