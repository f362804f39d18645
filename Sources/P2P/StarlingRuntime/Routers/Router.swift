import CRouters
import Primitives
import Reach

/// A way to have ports forwarded. Its calls block for some seconds at most.
protocol Router: AnyObject {
    /// Has the ports forwarded, or renews that.
    func map(_ ports: Ports) throws(RouterError) -> Lease
    /// Undoes `map`, as far as the router answers.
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
    /// What is asked for: a mapping outlives a killed node by no more than this.
    static let wantedSeconds: UInt32 = 1200

    let forwarding: Forwarding
    var seconds = wantedSeconds

    /// - Parameter ports: the outer ones, in the order of `Ports.all`.
    init(_ method: Forwarding.Method, ip: IPAddress, ports: [UInt16], seconds: UInt32 = wantedSeconds) {
        forwarding = Forwarding(
            method, endpoint: Endpoint(ip: ip, port: ports[0]), udpPort: ports.dropFirst().first ?? 0)
        self.seconds = seconds
    }
}

enum RouterError: Error, Hashable {
    case silent
    case noRoute
    /// The route has no gateway, and none can be guessed.
    case noGateway
    /// A socket can't be connected to the host.
    case unreachableHost
    /// The Debian package with the library.
    case lacks(String)
    case refused(code: Int32)
    /// The router's outer address isn't one of the internet.
    case behindNAT(IPAddress)

    /// Throws what a result of `CRouters` means, unless it is 0.
    static func check(_ code: Int32, package: String) throws(RouterError) {
        if code == ROUTER_NO_LIBRARY { throw .lacks(package) }
        if code != 0 { throw code > 0 ? .refused(code: code) : .silent }
    }

    var words: String {
        switch self {
        case .silent: "no response"
        case .noRoute: "this machine has no route"
        case .noGateway: "the router's address is unknown"
        case .unreachableHost: "the host has no address, or this machine has no route to it"
        case .lacks(let package): "install \(package)"
        case .refused(let code): "refused with code \(code)"
        case .behindNAT(let ip): "the external address \(ip) is private, so it is behind another NAT"
        }
    }
}

/// The text that a function of `CRouters` writes.
func addressText<Failure: Error>(_ write: (UnsafeMutablePointer<CChar>) throws(Failure) -> Void) throws(Failure)
    -> String
{
    let buffer = UnsafeMutablePointer<CChar>.allocate(capacity: Int(ROUTER_ADDRESS_TEXT))
    defer { buffer.deallocate() }
    buffer.initialize(repeating: 0, count: Int(ROUTER_ADDRESS_TEXT))
    try write(buffer)
    return String(cString: buffer)
}

/// A UDP socket to one server.
final class Datagrams {
    private let socket: Int32
    /// This end's address.
    let local: IPAddress

    init(_ family: AddressFamilies, host: String, port: UInt16, from source: IPAddress? = nil) throws(RouterError) {
        var socket: Int32 = -1
        let text = addressText { local in
            socket =
                source.map { starling_datagram_open(family == .v6, host, port, $0.description, local) }
                ?? starling_datagram_open(family == .v6, host, port, nil, local)
        }
        guard socket >= 0 else { throw .unreachableHost }
        (self.socket, local) = (socket, IPAddress(text) ?? .unspecified)
    }

    deinit { starling_datagram_close(socket) }

    func ask(_ request: [UInt8]) throws(RouterError) -> [UInt8] {
        var response = [UInt8](repeating: 0, count: 1100)
        let count = starling_datagram_ask(socket, request, request.count, &response, 1100)
        guard count >= 0 else { throw .silent }
        return Array(response.prefix(count))
    }

    /// The IPv6 address from which this machine goes to the internet; nil if it can't. Nothing is sent to find that out.
    static var globalIPv6: IPAddress? {
        (try? Datagrams(.v6, host: "2001:db8::1", port: 9).local).flatMap { $0.isLAN || $0.isUnspecified ? nil : $0 }
    }
}

extension FixedWidthInteger {
    var bigEndianBytes: [UInt8] { withUnsafeBytes(of: bigEndian) { Array($0) } }

    init(bigEndianBytes bytes: ArraySlice<UInt8>) { self = bytes.reduce(0) { $0 << 8 | Self($1) } }
}
