import StarlingPrimitives

/// Name and version of a capability, such as `eth/69`.
///
/// By the specification a name has at most eight ASCII characters. Like go-ethereum, we don't enforce this on names
/// that peers announce.
///
/// The prefix `st.` is reserved for new built-in capabilities. Don't use it for your own.
public struct CapabilityName: Hashable, Comparable, Sendable, CustomStringConvertible {
    /// The name, such as `eth`.
    public let name: String
    /// The version, such as 69.
    public let version: UInt64

    /// Creates a name such as `CapabilityName("eth", version: 69)`. The name's length is not validated.
    public init(_ name: String, version: UInt64) {
        self.name = name
        self.version = version
    }

    /// Compares the bytes of the names, then the versions: the order in which message ids are assigned.
    public static func < (left: Self, right: Self) -> Bool {
        if left.name.utf8.elementsEqual(right.name.utf8) { return left.version < right.version }
        return left.name.utf8.lexicographicallyPrecedes(right.name.utf8)
    }

    // Compares bytes, not characters: Swift's String regards canonically equivalent spellings as equal, the wire does
    // not.
    public static func == (left: Self, right: Self) -> Bool {
        left.version == right.version && left.name.utf8.elementsEqual(right.name.utf8)
    }

    public func hash(into hasher: inout Hasher) {
        for byte in name.utf8 { hasher.combine(byte) }
        hasher.combine(version)
    }

    /// `name/version`, for logs and the dashboard. Invisible characters in a peer's name are escaped as numbers.
    public var description: String { "\(name.visible)/\(version)" }
}
