import Foundation
import NIOCore
import Primitives

/// Finds ports that are free for both TCP and UDP.
package enum FreePorts {
    /// The reason why a port can't be opened.
    enum Refusal: Equatable {
        case inUse
        case other(errno: Int32)
    }

    /// The ports to choose from. They are below the range that the system uses for outgoing connections, because such
    /// a connection could take the port of a node while the node is stopped.
    static let range: Range<Int> = {
        let text = (try? String(contentsOfFile: "/proc/sys/net/ipv4/ip_local_port_range", encoding: .utf8)) ?? ""
        let first = text.split(whereSeparator: \.isWhitespace).first.flatMap { Int($0) } ?? 32768
        return first > 20_000 ? 10_000..<min(first, 65_536) : 10_000..<65_536
    }()

    /// Finds `count` different free ports. Another program may take one before it is used; then the node reports an
    /// error.
    static func find(_ count: Int) throws(ClusterError) -> [UInt16] {
        var random = SystemRandomNumberGenerator()
        let plan = try PortPlan(nodes: count, base: nil, rpcBase: nil, kept: nil, random: &random, probe: probe)
        return plan.p2p
    }

    /// The reason why a port can't be opened for TCP or UDP; nil if it can.
    static func probe(_ port: UInt16) -> Refusal? { probe(port, on: .loopback) }

    /// Whether a port is free on 127.0.0.1. A process that listens on all addresses also occupies it there.
    package static func isFree(_ port: UInt16, isUDP: Bool) -> Bool {
        probe(isUDP ? SOCK_DGRAM : SOCK_STREAM, port, .loopback) != .inUse
    }

    static func probe(_ port: UInt16, on ip: IPAddress) -> Refusal? {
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
