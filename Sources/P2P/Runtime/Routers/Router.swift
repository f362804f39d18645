import CRouters
import StarlingNAT
import StarlingPrimitives

/// A client of a port mapping protocol. Its calls block for at most a few seconds.
protocol Router: AnyObject {
    /// Creates or renews the mappings.
    func map(_ ports: Ports) throws(RouterError) -> Lease
    /// Removes the mappings, on a best-effort basis.
    func unmap(_ ports: Ports)
}

/// The ports that a node listens on.
struct Ports: Sendable {
    let tcp: UInt16
    /// 0 for none.
    let udp: UInt16

    var all: [(isTCP: Bool, port: UInt16)] { [(true, tcp)] + (udp == 0 ? [] : [(false, udp)]) }
}

struct Lease {
    /// The requested lifetime: a mapping outlives a killed node by no more than this.
    static let requestedSeconds: UInt32 = 1200

    let forwarding: Forwarding
    var seconds = requestedSeconds

    /// - Parameter ports: the external ports, in the order of `Ports.all`.
    init(_ method: Forwarding.Method, ip: IPAddress, ports: [UInt16], seconds: UInt32 = requestedSeconds) {
        forwarding = Forwarding(
            method, endpoint: Endpoint(ip: ip, port: ports[0]), udpPort: ports.dropFirst().first ?? 0)
        self.seconds = seconds
    }
}

enum RouterError: Error, Hashable {
    case noResponse
    case noRoute
    /// The route has no gateway, and none can be guessed.
    case noGateway
    /// A socket can't be connected to the host.
    case unreachableHost
    /// The Debian package with the library.
    case missingLibrary(String)
    case refused(code: Int32)
    /// The router's external address isn't public.
    case behindNAT(IPAddress)

    /// Throws the error for a nonzero `CRouters` result code.
    static func check(_ code: Int32, package: String) throws(RouterError) {
        if code == ROUTER_NO_LIBRARY { throw .missingLibrary(package) }
        if code != 0 { throw code > 0 ? .refused(code: code) : .noResponse }
    }

    var reason: String {
        switch self {
        case .noResponse: "no response"
        case .noRoute: "this machine has no route"
        case .noGateway: "the router's address is unknown"
        case .unreachableHost: "the host has no address, or this machine has no route to it"
        case .missingLibrary(let package): "install \(package)"
        case .refused(let code): "refused with code \(code)"
        case .behindNAT(let ip): "the external address \(ip) is private, so it is behind another NAT"
        }
    }
}

/// Returns the address string that a `CRouters` function writes to a buffer.
func addressText<Failure: Error>(_ write: (UnsafeMutablePointer<CChar>) throws(Failure) -> Void) throws(Failure)
    -> String
{
    let buffer = UnsafeMutablePointer<CChar>.allocate(capacity: Int(ROUTER_ADDRESS_TEXT))
    defer { buffer.deallocate() }
    buffer.initialize(repeating: 0, count: Int(ROUTER_ADDRESS_TEXT))
    try write(buffer)
    return String(cString: buffer)
}

/// A blocking UDP socket, connected to one server.
final class UDPClient {
    private let socket: Int32
    let local: IPAddress

    init(_ family: AddressFamilies, host: String, port: UInt16, from source: IPAddress? = nil) throws(RouterError) {
        var socket: Int32 = -1
        let text = addressText { local in
            socket =
                source.map { starling_datagram_open(family == .v6, host, port, $0.description, local) }
                ?? starling_datagram_open(family == .v6, host, port, nil, local)
        }
        guard socket >= 0 else { throw .unreachableHost }
        self.socket = socket
        local = IPAddress(text) ?? .unspecified
    }

    deinit { starling_datagram_close(socket) }

    func request(_ request: [UInt8]) throws(RouterError) -> [UInt8] {
        var response = [UInt8](repeating: 0, count: 1100)
        let count = starling_datagram_ask(socket, request, request.count, &response, 1100)
        guard count >= 0 else { throw .noResponse }
        return Array(response.prefix(count))
    }

    /// This machine's IPv6 source address for the internet; nil if it has none. No packet is sent.
    static var globalIPv6: IPAddress? {
        (try? UDPClient(.v6, host: "2001:db8::1", port: 9).local).flatMap { $0.isLAN || $0.isUnspecified ? nil : $0 }
    }
}
