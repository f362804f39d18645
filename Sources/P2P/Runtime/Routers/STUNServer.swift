import StarlingNAT
import StarlingPrimitives

/// Learns the external address with STUN (RFC 8489). It maps no ports, so the local ones are advertised.
final class STUNServer: Router {
    private static let cookie: [UInt8] = [0x21, 0x12, 0xa4, 0x42]
    private static let xorMappedAddress: UInt16 = 0x20

    private let family: AddressFamilies
    private let host: String
    private let port: UInt16

    init(_ family: AddressFamilies, host: String, port: UInt16) {
        self.family = family
        self.host = host
        self.port = port
    }

    func map(_ ports: Ports) throws(RouterError) -> Lease {
        let id = (0..<12).map { _ in UInt8.random(in: 0...255) }
        guard let server = HostResolver.systemAddresses(of: host).first(where: { family.contains($0) }) else {
            throw .unreachableHost
        }
        let response = try UDPClient(family, host: "\(server)", port: port).request([0, 1, 0, 0] + Self.cookie + id)
        guard let ip = Self.address(in: response, id: id), family.contains(ip) else { throw .noResponse }
        return Lease(.stun, ip: ip, ports: ports.all.map(\.port))
    }

    func unmap(_ ports: Ports) {}

    /// The address in the success response to the Binding request with this id; nil for anything else.
    static func address(in response: [UInt8], id: [UInt8]) -> IPAddress? {
        let mask = cookie + id
        guard response.starts(with: [1, 1]), response.dropFirst(4).starts(with: mask) else { return nil }
        var rest = response.dropFirst(20)
        while rest.count >= 4 {
            let (type, length) = (UInt16(bigEndianBytes: rest.prefix(2)), Int(bigEndianBytes: rest.prefix(4).suffix(2)))
            let value = rest.dropFirst(4).prefix(length)
            if type == xorMappedAddress, length == 8 || length == 20, value.count == length {
                return IPAddress(bytes: zip(value.dropFirst(4), mask).map { $0 ^ $1 })
            }
            rest = rest.dropFirst(4 + (length + 3) / 4 * 4)
        }
        return nil
    }
}
