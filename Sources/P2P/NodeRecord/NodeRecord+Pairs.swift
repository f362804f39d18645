public import StarlingPrimitives
import StarlingRLP

extension NodeRecord {
    /// The keys defined by EIP-778 and by the Ethereum clients.
    public enum Key {
        /// The identity scheme: `v4`.
        public static let id = "id"
        /// The compressed public key, 33 bytes.
        public static let secp256k1 = "secp256k1"
        /// The IPv4 address, 4 bytes.
        public static let ip = "ip"
        /// The IPv6 address, 16 bytes.
        public static let ip6 = "ip6"
        /// The TCP port.
        public static let tcp = "tcp"
        /// The TCP port for IPv6.
        public static let tcp6 = "tcp6"
        /// The UDP port.
        public static let udp = "udp"
        /// The UDP port for IPv6.
        public static let udp6 = "udp6"
        /// `[[fork hash, fork next], ...]` (EIP-2124, enr-entries/eth.md).
        public static let eth = "eth"
        /// An empty list if the node serves the `snap` protocol.
        public static let snap = "snap"
    }

    /// The IPv4 address; nil unless it has 4 bytes.
    public var ip: IPAddress? { addresses.ip }
    /// The address of the `ip6` pair; nil unless it has 16 bytes. An IPv4-mapped one is returned as IPv4.
    public var ip6: IPAddress? { addresses.ip6 }
    /// The RLPx (TCP) port. Like the other ports, it is nil if absent or not a 16-bit integer.
    public var tcp: UInt16? { addresses.tcp }
    /// The discovery (UDP) port.
    public var udp: UInt16? { addresses.udp }
    /// The RLPx port for IPv6. If absent, `tcp` applies to both address families.
    public var tcp6: UInt16? { addresses.tcp6 }
    /// The discovery port for IPv6. If absent, `udp` applies to both address families.
    public var udp6: UInt16? { addresses.udp6 }

    /// The raw RLP list of the `eth` pair, whose first element is the fork id.
    public var ethEntry: ArraySlice<UInt8>? { value(of: Key.eth) }

    /// The node's address with its ports (0 if absent); nil without an address.
    ///
    /// If the record has both an IPv4 and an IPv6 address, the one with the wider scope is used, and IPv4 wins a tie
    /// (as in go-ethereum).
    public var endpoint: (ip: IPAddress, udpPort: UInt16, tcpPort: UInt16)? { endpoint(in: .all) }

    /// Returns the same as `endpoint`, considering only addresses of these families.
    public func endpoint(in families: AddressFamilies) -> (ip: IPAddress, udpPort: UInt16, tcpPort: UInt16)? {
        let v4 = ip.flatMap { $0.isMulticast || !families.contains($0) ? nil : $0 }
        let v6 = ip6.flatMap { $0.isMulticast || !families.contains($0) ? nil : $0 }
        if let v6, v4.map({ v6.scope > $0.scope }) ?? true {
            return (v6, udp6 ?? udp ?? 0, tcp6 ?? tcp ?? 0)
        }
        return v4.map { ($0, udp ?? 0, tcp ?? 0) }
    }

    /// Returns the RLPx port for the address family of `ip`; nil if absent.
    public func tcpPort(for ip: IPAddress) -> UInt16? { ip.isV4 ? tcp : tcp6 ?? tcp }

    /// Returns the discovery port for the address family of `ip`; nil if absent.
    public func udpPort(for ip: IPAddress) -> UInt16? { ip.isV4 ? udp : udp6 ?? udp }

    /// Returns whether the record advertises this discovery (UDP) endpoint.
    public func names(_ endpoint: Endpoint) -> Bool {
        (ip == endpoint.ip || ip6 == endpoint.ip) && udpPort(for: endpoint.ip) == endpoint.port
    }
}

extension NodeRecord {
    /// The pairs that say where a node is. They are decoded once, because tables and lookups read them again and again.
    struct Addresses: Sendable {
        private(set) var ip: IPAddress?
        private(set) var ip6: IPAddress?
        private(set) var tcp: UInt16?
        private(set) var udp: UInt16?
        private(set) var tcp6: UInt16?
        private(set) var udp6: UInt16?

        /// Decodes a pair, if it is one of these.
        mutating func note(_ key: ArraySlice<UInt8>, _ value: ArraySlice<UInt8>) {
            func isKey(_ name: String) -> Bool { key.elementsEqual(name.utf8) }
            if isKey(Key.ip) { ip = Self.address(value, byteCount: 4) }
            if isKey(Key.ip6) { ip6 = Self.address(value, byteCount: 16) }
            if isKey(Key.tcp) { tcp = Self.port(value) }
            if isKey(Key.udp) { udp = Self.port(value) }
            if isKey(Key.tcp6) { tcp6 = Self.port(value) }
            if isKey(Key.udp6) { udp6 = Self.port(value) }
        }

        private static func address(_ value: ArraySlice<UInt8>, byteCount: Int) -> IPAddress? {
            guard let bytes = string(value), bytes.count == byteCount else { return nil }
            return IPAddress(bytes: bytes)
        }

        private static func port(_ value: ArraySlice<UInt8>) -> UInt16? {
            var reader = RLPReader(value)
            return try? reader.read(UInt16.self)
        }
    }
}

extension IPAddress {
    /// The scope of the address: 0 unspecified, 1 loopback, 2 link-local, 3 private, 4 global.
    package var scope: Int {
        if isUnspecified { return 0 }
        if isLoopback { return 1 }
        guard isLAN else { return 4 }
        return isLinkLocal ? 2 : 3
    }
}
