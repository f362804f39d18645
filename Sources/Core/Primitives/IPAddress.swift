import CText

/// An IPv4 or IPv6 address. IPv4-mapped IPv6 addresses (`::ffff:a.b.c.d`) are always held as IPv4.
///
/// A link-local IPv6 address may have a zone (`fe80::1%3`): the network interface on which it is valid (RFC 4007).
public enum IPAddress: Hashable, Sendable {
    /// The four bytes as a big-endian number.
    case v4(UInt32)
    /// The upper and the lower 64 bits, each as a big-endian number.
    case v6(UInt64, UInt64)

    /// 127.0.0.1.
    public static let loopback = IPAddress.v4(0x7f00_0001)
    /// 0.0.0.0.
    public static let unspecified = IPAddress.v4(0)

    /// The address of 4 or 16 bytes in network order; nil for another count.
    @inlinable public init?(bytes: some Collection<UInt8>) {
        switch bytes.count {
        case 4:
            self = .v4(bytes.reduce(0) { $0 << 8 | UInt32($1) })
        case 16:
            let high = bytes.prefix(8).reduce(0) { $0 << 8 | UInt64($1) }
            let low = bytes.dropFirst(8).reduce(0) { $0 << 8 | UInt64($1) }
            if high == 0, low >> 32 == 0xffff {
                self = .v4(UInt32(truncatingIfNeeded: low))
            } else {
                self = IPAddress.v6(high, low).withZone(0)
            }
        default: return nil
        }
    }

    /// 4 or 16 bytes in network order, without the zone.
    public var bytes: [UInt8] {
        switch withZone(0) {
        case .v4(let value): (0..<4).map { UInt8(truncatingIfNeeded: value >> (24 - 8 * $0)) }
        case .v6(let high, let low):
            (0..<8).map { UInt8(truncatingIfNeeded: high >> (56 - 8 * $0)) }
                + (0..<8).map { UInt8(truncatingIfNeeded: low >> (56 - 8 * $0)) }
        }
    }

    /// The network interface of a link-local IPv6 address, by its index on this machine; 0 if it isn't known, and for all
    /// other addresses.
    ///
    /// It is stored in bits 32 to 63 of the address, which are zero in all link-local addresses (RFC 4291, section
    /// 2.5.6). It is meaningless on other hosts, so `bytes` omits it.
    public var zone: UInt32 {
        guard case .v6(let high, _) = self, hasZone else { return 0 }
        return UInt32(truncatingIfNeeded: high)
    }

    /// A link-local IPv6 address with this zone; any other address unchanged.
    @inlinable
    public func withZone(_ zone: UInt32) -> IPAddress {
        guard case .v6(let high, let low) = self, hasZone else { return self }
        return .v6(high & ~0xffff_ffff | UInt64(zone), low)
    }

    /// Whether the address can have a zone: it is in fe80::/10 or ff02::/16.
    @usableFromInline var hasZone: Bool {
        guard case .v6(let high, _) = self else { return false }
        return high >> 54 == 0x3fa || high >> 48 == 0xff02
    }

    /// Whether it is an IPv4 address.
    public var isV4: Bool { if case .v4 = self { true } else { false } }

    /// Whether it is 0.0.0.0 or `::`.
    public var isUnspecified: Bool { self == .v4(0) || self == .v6(0, 0) }

    /// Whether it is in 127.0.0.0/8, or `::1`.
    public var isLoopback: Bool {
        switch self {
        case .v4(let value): value >> 24 == 127
        case .v6(let high, let low): high == 0 && low == 1
        }
    }

    /// Whether it is in 224.0.0.0/4 or ff00::/8.
    public var isMulticast: Bool {
        switch self {
        case .v4(let value): value >> 28 == 0xe
        case .v6(let high, _): high >> 56 == 0xff
        }
    }

    /// Whether it is in 169.254.0.0/16 or fe80::/10.
    public var isLinkLocal: Bool {
        switch self {
        case .v4(let value): value >> 16 == 0xa9fe
        case .v6(let high, _): high >> 54 == 0x3fa
        }
    }

    /// Whether it is a loopback, private (RFC 1918), shared (RFC 6598), unique local (RFC 4193) or link-local address.
    /// Subnet limits don't apply to these, since one private network may hold many nodes.
    ///
    /// Unlike go-ethereum, this includes 100.64.0.0/10: Kubernetes pods, Tailscale and carrier-grade NATs use that
    /// range, and it isn't routed on the internet.
    public var isLAN: Bool {
        switch self {
        case .v4(let value):
            isLoopback || value >> 24 == 10 || value >> 20 == 0xac1 || value >> 16 == 0xc0a8 || value >> 16 == 0xa9fe
                || value >> 22 == 0x191
        case .v6(let high, _): isLoopback || high >> 57 == 0x7e || high >> 54 == 0x3fa
        }
    }
}

extension IPAddress: CustomStringConvertible, LosslessStringConvertible {
    public var description: String {
        let bytes = bytes
        let text = String(unsafeUninitializedCapacity: 46) {
            text_format_ip(bytes, bytes.count, $0.baseAddress, $0.count)
        }
        return zone == 0 ? text : "\(text)%\(zone)"
    }

    /// Parses dotted decimal or the text forms of RFC 4291; nil for anything else. A link-local IPv6 address may have a
    /// numeric zone.
    public init?(_ text: String) {
        if let sign = text.utf8.lastIndex(of: UInt8(ascii: "%")) {
            let digits = text[text.index(after: sign)...]
            guard let ip = IPAddress(String(text[..<sign])), ip.hasZone, ip.zone == 0,
                digits.utf8.allSatisfy({ $0 >= 0x30 }),
                let zone = UInt32(digits), zone > 0
            else { return nil }
            self = ip.withZone(zone)
            return
        }
        // C would ignore whatever follows a zero byte.
        guard !text.utf8.contains(0) else { return nil }
        var bytes = [UInt8](repeating: 0, count: 16)
        let count = text_parse_ip(text, &bytes)
        self.init(bytes: bytes.prefix(count))
    }
}
