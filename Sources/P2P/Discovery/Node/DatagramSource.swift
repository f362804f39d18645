import Primitives

/// The sender of datagrams, as limits count it: an IPv4 address, or a /64 of IPv6, all addresses of which one host
/// controls. In local networks each port counts by itself.
struct DatagramSource: Hashable, Sendable {
    private let high: UInt64
    private let port: UInt16
    private let isV4: Bool

    init(_ endpoint: Endpoint) {
        switch endpoint.ip {
        case .v4(let value): (high, isV4) = (UInt64(value), true)
        case .v6(let value, _): (high, isV4) = (value, false)
        }
        port = endpoint.ip.isLAN ? endpoint.port : 0
    }
}
