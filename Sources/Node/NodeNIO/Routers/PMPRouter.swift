import CRouters
import Primitives
import Reach

/// The default gateway, by NAT-PMP (RFC 6886) and libnatpmp. It knows IPv4 only.
final class PMPRouter: Router {
    private static let package = "libnatpmp1"

    /// The outer ports, in the order of `Ports.all`.
    private var granted: [UInt16] = []

    func map(_ ports: Ports) throws(RouterError) -> Lease {
        var address: UInt32 = 0
        try RouterError.check(starling_pmp_address(&address), package: Self.package)
        let wishes = granted + ports.all.dropFirst(granted.count).map(\.port)
        var least = Lease.wantedSeconds
        granted = []
        for ((isTCP, port), wish) in zip(ports.all, wishes) {
            var (outer, seconds) = (wish, Lease.wantedSeconds)
            try RouterError.check(starling_pmp_map(isTCP, port, &outer, &seconds), package: Self.package)
            granted.append(outer)
            least = min(least, seconds)
        }
        return Lease(.pmp, ip: .v4(address), ports: granted, seconds: least)
    }

    func unmap(_ ports: Ports) {
        for (isTCP, port) in ports.all.prefix(granted.count) {
            var (outer, seconds): (UInt16, UInt32) = (0, 0)
            _ = starling_pmp_map(isTCP, port, &outer, &seconds)
        }
        granted = []
    }
}
