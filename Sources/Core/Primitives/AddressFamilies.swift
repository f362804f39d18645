/// A set of IP address families, such as those that a host can reach.
public struct AddressFamilies: OptionSet, Hashable, Sendable {
    /// One bit for each family.
    public let rawValue: UInt8

    /// The set with these bits.
    public init(rawValue: UInt8) { self.rawValue = rawValue }

    /// IPv4.
    public static let v4 = AddressFamilies(rawValue: 1)
    /// IPv6.
    public static let v6 = AddressFamilies(rawValue: 2)
    /// IPv4 and IPv6.
    public static let all: AddressFamilies = [.v4, .v6]

    /// The family of an address.
    public init(of ip: IPAddress) { self = ip.isV4 ? .v4 : .v6 }

    /// Whether the family of an address is one of these.
    public func contains(_ ip: IPAddress) -> Bool { contains(AddressFamilies(of: ip)) }
}
