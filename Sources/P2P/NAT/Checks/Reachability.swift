package import StarlingPrimitives

/// Whether this node is publicly reachable in one address family.
package struct Reachability: Hashable, Sendable, CustomStringConvertible {
    package let family: AddressFamilies
    /// Nil while it isn't known.
    package internal(set) var isReachable: Bool?
    /// The endpoint that was tested; nil if it isn't known.
    package internal(set) var endpoint: Endpoint?

    /// `ipv4` or `ipv6`.
    package var familyName: String { family == .v4 ? "ipv4" : "ipv6" }

    package var description: String {
        let place = endpoint.map { "at \($0)" } ?? (family == .v4 ? "over IPv4" : "over IPv6")
        return switch isReachable {
        case nil: "it isn't known yet whether others can reach this node \(place)"
        case true?: "others can reach this node \(place)"
        case false?:
            "others can't reach this node \(place), so it dials more outbound peers; "
                + "forward that port in the router and open it in the firewall, or try --nat any"
        }
    }
}
