import CRouters
import StarlingNAT
import StarlingPrimitives

/// A UPnP Internet Gateway Device client that uses libminiupnpc: port mappings for IPv4, pinholes for IPv6.
final class UPnPRouter: Router {
    private static let package = "libminiupnpc17"
    /// ConflictInMappingEntry, and the two generic errors that some routers return instead.
    private static let portConflictCodes: [Int32] = [718, 606, 501]
    private static let onlyPermanentLeases: Int32 = 725

    private let device: OpaquePointer
    private let isIPv6: Bool
    private let local: String
    /// The external ports or the pinholes, in the order of `Ports.all`.
    private var granted: [UInt16] = []

    init(_ family: AddressFamilies) throws(RouterError) {
        var found: OpaquePointer?
        local = try addressText { (local) throws(RouterError) in
            try RouterError.check(starling_upnp_find(family == .v6, &found, local), package: Self.package)
        }
        guard let found else { throw .noResponse }
        device = found
        isIPv6 = family == .v6
    }

    deinit { starling_upnp_free(device) }

    func map(_ ports: Ports) throws(RouterError) -> Lease {
        let external =
            isIPv6
            ? local : try addressText { (text) throws(RouterError) in try check(starling_upnp_address(device, text)) }
        guard let ip = IPAddress(external) else { throw .noResponse }
        for (index, (isTCP, port)) in ports.all.enumerated() {
            let former = granted.dropFirst(index).first
            let number =
                isIPv6 ? try openPinhole(port, isTCP: isTCP) : try map(port, isTCP: isTCP, suggested: former ?? port)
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

    /// Tries the following ports if another host behind the router has mapped the suggested one.
    private func map(_ port: UInt16, isTCP: Bool, suggested: UInt16) throws(RouterError) -> UInt16 {
        var (external, code) = (suggested, Int32(0))
        for step in UInt16(0)..<8 {
            external = max(1025, suggested &+ step)
            code = starling_upnp_map(device, isTCP, local, port, external, Lease.requestedSeconds)
            if code == Self.onlyPermanentLeases { code = starling_upnp_map(device, isTCP, local, port, external, 0) }
            guard Self.portConflictCodes.contains(code) else { break }
        }
        try check(code)
        return external
    }

    private func openPinhole(_ port: UInt16, isTCP: Bool) throws(RouterError) -> UInt16 {
        var pinhole: UInt16 = 0
        try check(starling_upnp_open(device, isTCP, local, port, Lease.requestedSeconds, &pinhole))
        return pinhole
    }

    private func check(_ code: Int32) throws(RouterError) { try RouterError.check(code, package: Self.package) }
}
