/// A fixed-length IP address prefix, used as the key for per-network limits.
public protocol AddressPrefix: Hashable, Sendable {
    /// The prefix of an address.
    init(_ ip: IPAddress)
}

/// The address block that a single ISP customer may control: an IPv4 /24 or an IPv6 /48.
///
/// Identities are free and addresses aren't, so limits and scores of nodes apply to subnets as well.
///
/// - IPv4: /24, as in go-ethereum's table (p2p/discover/table.go, `tableSubnet`).
/// - IPv6: /48, the largest block that a customer usually gets (RFC 3177; RFC 6177 allows smaller ones). With a /64,
///   one customer would count as up to 65,536 subnets. go-ethereum uses 24 bits here too, but a whole provider has a
///   /32, so 256 providers would share one limit.
public enum Subnet: AddressPrefix {
    /// The upper 24 bits.
    case v4(UInt32)
    /// The upper 48 bits.
    case v6(UInt64)

    /// The subnet of an address.
    public init(_ ip: IPAddress) {
        switch ip {
        case .v4(let value): self = .v4(value >> 8)
        case .v6(let high, _): self = .v6(high >> 16)
        }
    }

    /// The lowest address.
    public var first: IPAddress {
        switch self {
        case .v4(let value): .v4(value << 8)
        case .v6(let high): .v6(high << 16, 0)
        }
    }
}

extension Subnet: CustomStringConvertible {
    /// CIDR notation, for instance `34.1.1.0/24` or `2001:db8::/48`.
    public var description: String { "\(first)/\(first.isV4 ? 24 : 48)" }
}

/// The address block that a single provider may control: an IPv4 /16 or an IPv6 /32. These are Bitcoin Core's network
/// groups (`NetGroupManager::GetGroup`).
package enum NetworkGroup: AddressPrefix {
    /// The upper 16 bits.
    case v4(UInt32)
    /// The upper 32 bits.
    case v6(UInt64)

    /// The network group of an address.
    package init(_ ip: IPAddress) {
        switch ip {
        case .v4(let value): self = .v4(value >> 16)
        case .v6(let high, _): self = .v6(high >> 32)
        }
    }
}

/// Counts addresses by prefix. Addresses of local networks aren't counted: many nodes in one subnet are normal there.
///
/// It is inlinable so that each module can specialize it for its own prefix, and public because the compiler doesn't
/// specialize `package` declarations across modules.
public struct PrefixCounter<Prefix: AddressPrefix>: Sendable {
    @usableFromInline var counts: [Prefix: Int] = [:]

    /// Creates an empty counter.
    @inlinable
    public init() {}

    /// The number of addresses with the same prefix as `ip`; 0 for a local address.
    @inlinable
    public func count(of ip: IPAddress) -> Int { counts[Prefix(ip)] ?? 0 }

    /// Counts an address.
    @inlinable
    public mutating func add(_ ip: IPAddress) {
        guard !ip.isLAN else { return }
        counts[Prefix(ip), default: 0] += 1
    }

    /// Decrements the count for an address that was added.
    @inlinable
    public mutating func remove(_ ip: IPAddress) {
        guard !ip.isLAN, let count = counts[Prefix(ip)] else { return }
        counts[Prefix(ip)] = count > 1 ? count - 1 : nil
    }
}
