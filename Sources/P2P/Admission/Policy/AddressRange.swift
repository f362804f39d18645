public import StarlingPrimitives

/// A range of IP addresses in CIDR notation, such as `10.0.0.0/8` or `2001:db8::/32`.
public struct AddressRange: Hashable, Sendable, CustomStringConvertible {
    private let base: IPAddress
    private let prefixLength: Int

    /// Parses CIDR notation, or a single address; nil for any other text. Host bits are ignored.
    public init?(_ text: String) {
        let parts: [Substring] = text.split(separator: "/", omittingEmptySubsequences: false)
        guard parts.count <= 2, let base = IPAddress(String(parts[0])) else { return nil }
        let width: UInt8 = base.isV4 ? 32 : 128
        guard let length = parts.count == 2 ? UInt8(parts[1]) : width, length <= width else { return nil }
        (self.base, prefixLength) = (base, Int(length))
    }

    /// Whether the address is in the range. An IPv4 range contains no IPv6 address, and the reverse.
    public func contains(_ address: IPAddress) -> Bool {
        switch (base.withZone(0), address.withZone(0)) {
        case (.v4(let first), .v4(let other)): (first ^ other).leadingZeroBitCount >= prefixLength
        case (.v6(let high, let low), .v6(let otherHigh, let otherLow)):
            (high == otherHigh ? 64 + (low ^ otherLow).leadingZeroBitCount : (high ^ otherHigh).leadingZeroBitCount)
                >= prefixLength
        case (.v4, .v6), (.v6, .v4): false
        }
    }

    /// The same range without host bits, so that equal ranges compare equal.
    package var canonical: AddressRange {
        let bytes = base.bytes.enumerated().map { $1 & ~(0xff >> max(0, prefixLength - 8 * $0)) }
        return IPAddress(bytes: bytes).flatMap { AddressRange("\($0)/\(prefixLength)") } ?? self
    }

    /// Whether all addresses of the other range are in this one.
    package func contains(_ other: AddressRange) -> Bool { prefixLength <= other.prefixLength && contains(other.base) }

    public var description: String { "\(base)/\(prefixLength)" }
}
