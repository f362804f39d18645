/// A version of the discovery protocol.
public enum DiscoveryVersion: UInt8, CaseIterable, Sendable {
    /// Node Discovery v4.
    case v4 = 4
    /// Node Discovery v5.1.
    case v5 = 5
}

/// A set of versions of the discovery protocol: those that a node speaks.
public struct DiscoveryVersions: OptionSet, Hashable, Sendable {
    /// One bit for each version.
    public let rawValue: UInt8

    /// The set with these bits.
    public init(rawValue: UInt8) { self.rawValue = rawValue }

    /// Only Node Discovery v4.
    public static let v4 = DiscoveryVersions(.v4)
    /// Only Node Discovery v5.1.
    public static let v5 = DiscoveryVersions(.v5)
    /// Both versions, on one port.
    public static let both: DiscoveryVersions = [.v4, .v5]

    /// The set of one version.
    public init(_ version: DiscoveryVersion) { rawValue = 1 << version.rawValue }

    /// Whether the version is one of these.
    public func contains(_ version: DiscoveryVersion) -> Bool { contains(DiscoveryVersions(version)) }

    /// The versions, v4 first.
    public var all: [DiscoveryVersion] { DiscoveryVersion.allCases.filter { contains($0) } }
}
