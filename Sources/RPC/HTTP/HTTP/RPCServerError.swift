import NIOCore
import StarlingLibC
import StarlingRuntime

/// The reason why the RPC server failed to start. The description includes the remedy.
public enum RPCServerError: Error, Hashable, Sendable, CustomStringConvertible {
    /// Another process listens on the port.
    case portInUse(host: String, port: Int)
    /// The user may not open the port: on most systems only root opens ports below 1024.
    case notPermitted(host: String, port: Int)
    /// No network interface of the machine has the address.
    case addressNotAvailable(host: String, port: Int)
    /// `start` was called before.
    case alreadyStarted
    /// Any other system error.
    case failed(host: String, port: Int, reason: String)

    package init(_ error: any Error, host: String, port: Int) {
        switch (error as? IOError)?.errnoCode {
        case EADDRINUSE: self = .portInUse(host: host, port: port)
        case EACCES, EPERM: self = .notPermitted(host: host, port: port)
        case EADDRNOTAVAIL: self = .addressNotAvailable(host: host, port: port)
        default:
            if SocketFailure.isUnknownHost(error) {
                self = .addressNotAvailable(host: host, port: port)
            } else {
                self = .failed(host: host, port: port, reason: SocketFailure.describe(error))
            }
        }
    }

    public var description: String {
        switch self {
        case .portInUse(let host, let port):
            "HTTP port \(port) on \(host) is in use by another node or process. "
                + "Stop that process, or choose another port for JSON-RPC."
        case .notPermitted(let host, let port):
            "permission denied for HTTP port \(port) on \(host): choose a port of 1024 or above."
        case .addressNotAvailable(let host, let port):
            "can't listen on HTTP port \(port): \(host) is not an address of this machine. "
                + "Choose 127.0.0.1, or the address of one of its interfaces."
        case .alreadyStarted: "the RPC server has already been started"
        case .failed(let host, let port, let reason): "can't listen on HTTP port \(port) of \(host): \(reason)"
        }
    }
}
