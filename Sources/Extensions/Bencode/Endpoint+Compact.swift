package import StarlingPrimitives

extension Endpoint {
    /// The address and the big-endian port: 6 bytes for IPv4 (BEP 23), 18 for IPv6.
    package var compact: [UInt8] { ip.bytes + [UInt8(port >> 8), UInt8(port & 0xff)] }

    package init?(compact bytes: ArraySlice<UInt8>) {
        guard let ip = IPAddress(bytes: bytes.dropLast(2)) else { return nil }
        self.init(ip: ip, port: UInt16(bigEndianBytes: bytes.suffix(2)))
    }
}
