import CRouters
import Primitives
import Reach

/// A router, by NAT-PMP (RFC 6886) and libnatpmp. It knows IPv4 only.
final class PMPRouter: Router {
    private static let package = "libnatpmp1"

    private let gateway: UInt32
    /// The outer ports, in the order of `Ports.all`.
    private var granted: [UInt16] = []

    init(gateway: UInt32) { self.gateway = gateway }

    func map(_ ports: Ports) throws(RouterError) -> Lease {
        var address: UInt32 = 0
        try RouterError.check(starling_pmp_address(gateway, &address), package: Self.package)
        let wishes = granted + ports.all.dropFirst(granted.count).map(\.port)
        var least = Lease.wantedSeconds
        for (index, (isTCP, port)) in ports.all.enumerated() {
            var (outer, seconds) = (wishes[index], Lease.wantedSeconds)
            try RouterError.check(starling_pmp_map(gateway, isTCP, port, &outer, &seconds), package: Self.package)
            if index < granted.count { granted[index] = outer } else { granted.append(outer) }
            least = min(least, seconds)
        }
        return Lease(.pmp, ip: .v4(address), ports: granted, seconds: least)
    }

    func unmap(_ ports: Ports) {
        for (isTCP, port) in ports.all.prefix(granted.count) {
            var (outer, seconds): (UInt16, UInt32) = (0, 0)
            _ = starling_pmp_map(gateway, isTCP, port, &outer, &seconds)
        }
        granted = []
    }
}
