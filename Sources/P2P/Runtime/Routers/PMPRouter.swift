import CRouters
import StarlingNAT
import StarlingPrimitives

/// A NAT-PMP (RFC 6886) client that uses libnatpmp. IPv4 only.
final class PMPRouter: Router {
    private static let package = "libnatpmp1"

    private let gateway: UInt32
    /// The external ports, in the order of `Ports.all`.
    private var granted: [UInt16] = []

    init(gateway: UInt32) { self.gateway = gateway }

    func map(_ ports: Ports) throws(RouterError) -> Lease {
        var address: UInt32 = 0
        try RouterError.check(starling_pmp_address(gateway, &address), package: Self.package)
        let suggestedPorts = granted + ports.all.dropFirst(granted.count).map(\.port)
        var lifetime = Lease.requestedSeconds
        for (index, (isTCP, port)) in ports.all.enumerated() {
            var (external, seconds) = (suggestedPorts[index], Lease.requestedSeconds)
            try RouterError.check(starling_pmp_map(gateway, isTCP, port, &external, &seconds), package: Self.package)
            if index < granted.count { granted[index] = external } else { granted.append(external) }
            lifetime = min(lifetime, seconds)
        }
        return Lease(.pmp, ip: .v4(address), ports: granted, seconds: lifetime)
    }

    func unmap(_ ports: Ports) {
        for (isTCP, port) in ports.all.prefix(granted.count) {
            var (external, seconds): (UInt16, UInt32) = (0, 0)
            _ = starling_pmp_map(gateway, isTCP, port, &external, &seconds)
        }
        granted = []
    }
}
