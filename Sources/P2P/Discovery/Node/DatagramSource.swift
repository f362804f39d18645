import StarlingPrimitives

/// The key for per-sender limits: an IPv4 address, or an IPv6 /64, which a single host may control. On local networks
/// each port counts separately.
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
