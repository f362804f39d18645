import NIOCore
import StarlingPrimitives

extension AddressFamilies {
    /// The address families that a socket bound to `ip` can reach.
    ///
    /// A socket bound to `::` is dual-stack, so the result then depends on the machine's addresses.
    init(reachableFrom ip: IPAddress?) {
        switch ip {
        case nil: self = .all
        case .v6(0, 0): self = Self.ofInterfaces
        case let ip?: self.init(of: ip)
        }
    }

    /// The families in which this machine has an address that others can reach; all if it has none.
    private static var ofInterfaces: AddressFamilies {
        let families = AddressFamilies(IPAddress.ofInterfaces.map { AddressFamilies(of: $0) })
        return families.isEmpty ? .all : families
    }
}

extension IPAddress {
    /// The addresses of this machine that others may reach.
    static var ofInterfaces: [IPAddress] {
        ((try? System.enumerateDevices()) ?? []).compactMap { $0.address.flatMap { Endpoint($0)?.ip } }
            .filter { !$0.isLoopback && !$0.isLinkLocal }
    }
}
