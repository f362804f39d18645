/// A DNS query for the TXT records of a domain name, which the driver performs.
public struct TextLookup: Hashable, Sendable {
    /// Distinguishes the lookups of one walk.
    public let number: UInt64
    /// The domain name.
    public let name: String
}
