import StarlingNAT
public import StarlingPrimitives

/// The method with which a node requests a port mapping from its router, or learns its external address.
public enum PortMapping: Hashable, Sendable {
    /// The first of PCP, NAT-PMP (IPv4 only) and UPnP that succeeds, tried in that order.
    case any
    /// UPnP, with a router found by searching the local network.
    case upnp
    /// NAT-PMP with the router at this address; nil uses the default gateway.
    case pmp(gateway: IPAddress?)
    /// PCP with the router at this address; nil uses the default gateway.
    case pcp(gateway: IPAddress?)
    /// No port mapping: the node only learns its external address from a STUN server.
    case stun(host: String, port: UInt16)

    /// The router that the operator has named.
    var gateway: IPAddress? {
        switch self {
        case .pmp(let gateway), .pcp(let gateway): gateway
        case .any, .upnp, .stun: nil
        }
    }

    /// The protocols to try, in order.
    func methods(for family: AddressFamilies) -> [Forwarding.Method] {
        switch self {
        case .any: family == .v4 ? [.pcp, .pmp, .upnp] : [.pcp, .upnp]
        case .upnp: [.upnp]
        case .pmp: family == .v4 ? [.pmp] : []
        case .pcp: [.pcp]
        case .stun: [.stun]
        }
    }

    /// Creates the client of a protocol. For UPnP this blocks while it searches for the router.
    func router(
        _ method: Forwarding.Method, _ family: AddressFamilies, at gateway: Gateway?, nonce: [UInt8]
    ) throws(RouterError) -> any Router {
        if case .stun(let host, let port) = self { return STUNServer(family, host: host, port: port) }
        // Without a route, libminiupnpc would write to standard error.
        guard let gateway else { throw .noRoute }
        if method == .upnp { return try UPnPRouter(family) }
        guard let address = gateway.address else { throw .noGateway }
        if method == .pmp, case .v4(let value) = address { return PMPRouter(gateway: value) }
        return PCPRouter(gateway: address, nonce: nonce)
    }
}
