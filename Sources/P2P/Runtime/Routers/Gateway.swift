import NIOCore
import StarlingPrimitives

/// The router that port mapping requests go to.
struct Gateway: Hashable, Sendable {
    /// An address of a network interface.
    struct Interface {
        let address: IPAddress
        let netmask: IPAddress?
        /// The other end of a point-to-point link.
        let peer: IPAddress?
    }

    /// The destination of PCP and NAT-PMP requests; nil if it is unknown. UPnP finds the router by multicast.
    var address: IPAddress?
    /// Whether the address is a guess, because the route has no gateway.
    var isGuessed: Bool = false
    /// This machine's address towards the router. A mapping is valid for that address only.
    var source: IPAddress

    /// Returns the router that the operator has named, or else the one on the route to the internet; nil without a
    /// route.
    static func find(_ family: AddressFamilies, named: IPAddress?) -> Gateway? {
        if let named, family.contains(named) {
            return Route.to(named).map { Gateway(address: named, source: $0.source) }
        }
        return Route.toInternet(family).map { on($0, interfaces: systemInterfaces) }
    }

    /// Returns the router of a route. Without a gateway it is the peer of a point-to-point link (PPP), or else the
    /// first host of a private subnet, as in go-ethereum. A /32, which WireGuard clients have, counts as a /24.
    static func on(_ route: Route, interfaces: [Interface]) -> Gateway {
        if let gateway = route.gateway { return Gateway(address: gateway, source: route.source) }
        let interface = interfaces.first { $0.address == route.source }
        var guess: IPAddress? = interface?.peer.flatMap { $0 == route.source || $0.isUnspecified ? nil : $0 }
        if guess == nil, route.source.isLAN, case .v4(let own) = route.source, case .v4(let mask)? = interface?.netmask
        {
            let first = own & (mask.nonzeroBitCount > 30 ? 0xffff_ff00 : mask) | 1
            guess = first == own ? nil : .v4(first)
        }
        return Gateway(address: guess, isGuessed: true, source: route.source)
    }

    private static var systemInterfaces: [Interface] {
        func ip(_ address: SocketAddress?) -> IPAddress? { address.flatMap { Endpoint($0)?.ip } }
        return ((try? System.enumerateDevices()) ?? []).compactMap { device in
            ip(device.address).map {
                Interface(address: $0, netmask: ip(device.netmask), peer: ip(device.pointToPointDestinationAddress))
            }
        }
    }
}
