package import NIOCore
package import StarlingPrimitives

extension Endpoint {
    /// The address and port of a socket address, with the zone of a link-local one; nil for a Unix domain socket.
    package init?(_ address: SocketAddress) {
        // The offsets in the system's structures: family and port, then the IPv4 address; before the IPv6 address there
        // are four bytes of flow information, and behind it there is the zone.
        let start: Int
        let count: Int
        switch address {
        case .v4: (start, count) = (4, 4)
        case .v6: (start, count) = (8, 16)
        case .unixDomainSocket: return nil
        }
        let ip: IPAddress? = address.withSockAddr { pointer, size in
            let bytes = UnsafeRawBufferPointer(start: pointer, count: size)
            guard bytes.count >= start + count else { return nil }
            let ip = IPAddress(bytes: bytes[start..<start + count])
            guard bytes.count >= SocketAddress.zoneOffset + 4 else { return ip }
            return ip?.withZone(bytes.loadUnaligned(fromByteOffset: SocketAddress.zoneOffset, as: UInt32.self))
        }
        guard let ip, let port = address.port.flatMap(UInt16.init(exactly:)) else { return nil }
        self.init(ip: ip, port: port)
    }
}

extension SocketAddress {
    fileprivate static let zoneOffset = 24

    package init(_ endpoint: Endpoint) {
        self.init(ip: endpoint.ip.bytes, port: endpoint.port)
        setZone(endpoint.ip.zone)
    }

    /// The address for an IPv6 socket: an IPv4 address is mapped to `::ffff:a.b.c.d` (RFC 4291, section 2.5.5.2).
    package init(forIPv6 endpoint: Endpoint) {
        let bytes = endpoint.ip.bytes
        let mapped = [UInt8](repeating: 0, count: 10) + [0xff, 0xff] + bytes
        self.init(ip: bytes.count == 16 ? bytes : mapped, port: endpoint.port)
        setZone(endpoint.ip.zone)
    }

    /// Without its zone, the system can't send to a link-local address.
    private mutating func setZone(_ zone: UInt32) {
        guard zone > 0, case .v6(let former) = self else { return }
        var address = former.address
        withUnsafeMutableBytes(of: &address) { $0.storeBytes(of: zone, toByteOffset: Self.zoneOffset, as: UInt32.self) }
        self = SocketAddress(address)
    }

    private init(ip: [UInt8], port: UInt16) {
        do {
            try self.init(packedIPAddress: ByteBuffer(bytes: ip), port: Int(port))
        } catch {
            preconditionFailure("an address has 4 or 16 bytes, not \(ip.count)")
        }
    }
}
