import StarlingNAT
import StarlingPrimitives

/// A Port Control Protocol (RFC 6887) client. Neither libnatpmp nor libminiupnpc implements it.
final class PCPRouter: Router {
    private static let port: UInt16 = 5351

    private let address: IPAddress
    private let nonce: [UInt8]
    /// In the order of `Ports.all`.
    private var granted: [Endpoint] = []

    /// - Parameter nonce: 12 secret bytes. Changing a mapping requires them, so they must survive a restart.
    init(gateway: IPAddress, nonce: [UInt8]) { (address, self.nonce) = (gateway, nonce) }

    func map(_ ports: Ports) throws(RouterError) -> Lease {
        let gateway = try connect()
        let suggestedPorts = granted.map(\.port) + ports.all.dropFirst(granted.count).map(\.port)
        var lifetime = Lease.requestedSeconds
        for (index, (isTCP, port)) in ports.all.enumerated() {
            let request = Self.request(
                from: Endpoint(ip: gateway.local, port: port), isTCP: isTCP, external: suggestedPorts[index],
                seconds: Lease.requestedSeconds, nonce: nonce)
            let (external, seconds) = try Self.read(gateway.request(request), to: request)
            if index < granted.count { granted[index] = external } else { granted.append(external) }
            lifetime = min(lifetime, seconds)
        }
        return Lease(.pcp, ip: granted[0].ip, ports: granted.map(\.port), seconds: lifetime)
    }

    func unmap(_ ports: Ports) {
        guard let gateway = try? connect() else { return }
        for (isTCP, port) in ports.all.prefix(granted.count) {
            let own = Endpoint(ip: gateway.local, port: port)
            _ = try? gateway.request(Self.request(from: own, isTCP: isTCP, external: 0, seconds: 0, nonce: nonce))
        }
        granted = []
    }

    /// An IPv6 gateway has a link-local address, but the request must come from the address being mapped.
    private func connect() throws(RouterError) -> UDPClient {
        let source = address.isV4 ? nil : UDPClient.globalIPv6
        return try UDPClient(AddressFamilies(of: address), host: address.description, port: Self.port, from: source)
    }

    /// A MAP request (sections 7.1 and 11.1).
    static func request(from own: Endpoint, isTCP: Bool, external: UInt16, seconds: UInt32, nonce: [UInt8]) -> [UInt8] {
        let prefix: [UInt8] = own.ip.isV4 ? [0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff] : []
        let parts: [[UInt8]] = [
            [2, 1, 0, 0], seconds.bigEndianBytes, prefix, own.ip.bytes, nonce, [isTCP ? 6 : 17, 0, 0, 0],
            own.port.bigEndianBytes, external.bigEndianBytes, prefix, own.ip.bytes.map { _ in 0 },
        ]
        return parts.flatMap(\.self)
    }

    static func read(
        _ response: [UInt8], to request: [UInt8]
    ) throws(RouterError) -> (external: Endpoint, seconds: UInt32) {
        // A router that supports only NAT-PMP responds with version 0.
        guard response.count >= 24, response[0...1] == [2, 0x81] else { throw .noResponse }
        guard response[3] == 0 else { throw .refused(code: Int32(response[3])) }
        guard response.count >= 60, response[24...36] == request[24...36], response[40...41] == request[40...41],
            let ip = IPAddress(bytes: response[44..<60])
        else { throw .noResponse }
        return (
            Endpoint(ip: ip, port: UInt16(bigEndianBytes: response[42...43])), UInt32(bigEndianBytes: response[4...7])
        )
    }
}
