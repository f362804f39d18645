/// A lookup of a host name, which the driver performs (`KernelEffect.resolve`, `NodeInput.resolved`).
public struct NameLookup: Hashable, Sendable {
    /// Distinguishes the lookups of one node.
    public let number: UInt64
    /// The domain name.
    public let host: String
}

/// A host name without an address.
public struct HostNotFound: Error, Sendable, Hashable, CustomStringConvertible {
    /// The domain name.
    public let host: String
    /// Whether the lookup is still pending, as opposed to having returned no address.
    public let isTimeout: Bool

    /// - Parameter isTimeout: whether the lookup is still pending.
    public init(host: String, isTimeout: Bool = false) {
        self.host = host
        self.isTimeout = isTimeout
    }

    public var description: String {
        isTimeout
            ? "the DNS lookup of the host name '\(host)' is still pending"
            : "no address found for the host name '\(host)'"
    }
}
