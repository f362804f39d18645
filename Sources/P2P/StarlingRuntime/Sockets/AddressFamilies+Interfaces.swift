import NIOCore
import Primitives

extension AddressFamilies {
    /// The families of addresses that a socket can reach which is bound to `ip`.
    ///
    /// A socket on all addresses of IPv6 serves IPv4 too; then it depends on the addresses of the machine.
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
