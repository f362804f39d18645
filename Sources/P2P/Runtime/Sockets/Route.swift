import CRouters
package import StarlingPrimitives

/// The route that the kernel uses for a destination.
package struct Route: Hashable, Sendable {
    /// The next hop; nil if the route names only an interface, as with WireGuard and PPP.
    var gateway: IPAddress?
    /// This machine's address on the route.
    package var source: IPAddress

    /// Looks up the route to an address; nil if there is none. No packet is sent.
    static func to(_ destination: IPAddress) -> Route? {
        let target = destination.bytes
        var gateway = [UInt8](repeating: 0, count: target.count)
        var source = gateway
        var interface: UInt32 = 0
        guard starling_route(target, target.count, &gateway, &source, &interface) else { return nil }
        return Route(
            gateway: IPAddress(bytes: gateway).flatMap { $0.isUnspecified ? nil : $0.withZone(interface) },
            source: IPAddress(bytes: source) ?? .unspecified)
    }

    /// Looks up the route to the internet. VPNs override the default route with 0.0.0.0/1 and 128.0.0.0/1, or with a
    /// routing rule, so this uses arbitrary public addresses, one from each half for IPv4.
    package static func toInternet(_ family: AddressFamilies) -> Route? {
        family == .v4 ? to(.v4(0x0102_0304)) ?? to(.v4(0x8102_0304)) : to(.v6(0x2000 << 48, 1))
    }
}
