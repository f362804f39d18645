import Foundation
import NIOCore
package import StarlingPrimitives

/// Finds ports that are free for both TCP and UDP.
package enum FreePorts {
    /// The reason why a port can't be opened.
    package enum Refusal: Equatable, Sendable {
        case inUse
        case other(errno: Int32)
    }

    /// The reason why a port can't be opened for TCP or UDP; nil if it can.
    package static func probe(_ port: UInt16) -> Refusal? { probe(port, on: .loopback) }

    /// Whether a port is free on 127.0.0.1. A process that listens on all addresses also occupies it there.
    package static func isFree(_ port: UInt16, isUDP: Bool) -> Bool {
        probe(isUDP ? SOCK_DGRAM : SOCK_STREAM, port, .loopback) != .inUse
    }

    package static func probe(_ port: UInt16, on ip: IPAddress) -> Refusal? {
        probe(SOCK_STREAM, port, ip) ?? probe(SOCK_DGRAM, port, ip)
    }

    private static func probe(_ type: __socket_type, _ port: UInt16, _ ip: IPAddress) -> Refusal? {
        let socket = socket(ip.isV4 ? AF_INET : AF_INET6, Int32(type.rawValue), 0)
        guard socket >= 0 else { return .other(errno: errno) }
        defer { close(socket) }
        // Nodes set this option as well. Otherwise connections in TIME_WAIT would block the port.
        var yes: Int32 = 1
        if type == SOCK_STREAM {
            setsockopt(socket, SOL_SOCKET, SO_REUSEADDR, &yes, socklen_t(MemoryLayout<Int32>.size))
        }
        guard let address = try? SocketAddress(ipAddress: "\(ip)", port: Int(port)) else {
            return .other(errno: EINVAL)
        }
        let code = address.withSockAddr { bind(socket, $0, socklen_t($1)) == 0 ? 0 : errno }
        return code == 0 ? nil : code == EADDRINUSE ? .inUse : .other(errno: code)
    }
}
