package import NIOCore
package import NIOPosix

// SwiftNIO's `bind(host:port:)` resolves IP addresses too. On a machine whose only IPv4 address is loopback, `getaddrinfo` turns
// 127.0.0.1 into an IPv4-mapped IPv6 address, and the socket would have the wrong family.

extension ServerBootstrap {
    /// Binds to an IP address as written, or to the address of a host name.
    package func bind(addressOrName host: String, port: Int) -> EventLoopFuture<any Channel> {
        literal(host, port: port).map { bind(to: $0) } ?? bind(host: host, port: port)
    }
}

extension DatagramBootstrap {
    /// Binds to an IP address as written, or to the address of a host name.
    func bind(addressOrName host: String, port: Int) -> EventLoopFuture<any Channel> {
        literal(host, port: port).map { bind(to: $0) } ?? bind(host: host, port: port)
    }
}

private func literal(_ host: String, port: Int) -> SocketAddress? {
    // SwiftNIO traps on a port that is out of range.
    UInt16(exactly: port) == nil ? nil : try? SocketAddress(ipAddress: host, port: port)
}
