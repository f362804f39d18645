import CRouters
import Primitives
import Reach

/// An internet gateway device of UPnP, by libminiupnpc: port mappings for IPv4, pinholes for IPv6.
final class UPnPRouter: Router {
    private static let package = "libminiupnpc17"
    /// ConflictInMappingEntry, and the two refusals of routers that hide it.
    private static let portIsTaken: [Int32] = [718, 606, 501]
    private static let onlyPermanentLeases: Int32 = 725

    private let device: OpaquePointer
    private let isIPv6: Bool
    private let local: String
    /// The outer ports or the pinholes, in the order of `Ports.all`.
    private var granted: [UInt16] = []

    init(_ family: AddressFamilies) throws(RouterError) {
        var found: OpaquePointer?
        local = try addressText { (local) throws(RouterError) in
            try RouterError.check(starling_upnp_find(family == .v6, &found, local), package: Self.package)
        }
        guard let found else { throw .silent }
        (device, isIPv6) = (found, family == .v6)
    }

    deinit { starling_upnp_free(device) }

    func map(_ ports: Ports) throws(RouterError) -> Lease {
        let outer =
            isIPv6
            ? local : try addressText { (text) throws(RouterError) in try check(starling_upnp_address(device, text)) }
        guard let ip = IPAddress(outer) else { throw .silent }
        for (index, (isTCP, port)) in ports.all.enumerated() {
            let former = granted.dropFirst(index).first
            let number = isIPv6 ? try open(port, isTCP: isTCP) : try map(port, isTCP: isTCP, wish: former ?? port)
            if former == nil { granted.append(number) } else { granted[index] = number }
        }
        return Lease(.upnp, ip: ip, ports: isIPv6 ? ports.all.map(\.port) : granted)
    }

    func unmap(_ ports: Ports) {
        for ((isTCP, _), number) in zip(ports.all, granted) {
            _ = isIPv6 ? starling_upnp_close(device, number) : starling_upnp_unmap(device, isTCP, number)
        }
        granted = []
    }

    /// Another machine behind the router may have the port: then one of the next ones is taken.
    private func map(_ port: UInt16, isTCP: Bool, wish: UInt16) throws(RouterError) -> UInt16 {
        var (outer, code) = (wish, Int32(0))
        for step in UInt16(0)..<8 {
            outer = max(1025, wish &+ step)
            code = starling_upnp_map(device, isTCP, local, port, outer, Lease.wantedSeconds)
            if code == Self.onlyPermanentLeases { code = starling_upnp_map(device, isTCP, local, port, outer, 0) }
            guard Self.portIsTaken.contains(code) else { break }
        }
        try check(code)
        return outer
    }

    private func open(_ port: UInt16, isTCP: Bool) throws(RouterError) -> UInt16 {
        var pinhole: UInt16 = 0
        try check(starling_upnp_open(device, isTCP, local, port, Lease.wantedSeconds, &pinhole))
        return pinhole
    }

    private func check(_ code: Int32) throws(RouterError) { try RouterError.check(code, package: Self.package) }
}
