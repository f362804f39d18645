import StarlingP2P

/// A Bundle Protocol version 7 bundle (RFC 9171) whose payload is a signed transaction.
struct TransactionBundle {
    static let maxPayloadBytes: Int = 16_384
    /// A non-singleton endpoint: any node that is connected to the chain may deliver the transaction.
    static let destination: [UInt8] = Array("//gateways/~transactions".utf8)

    let id: Hash32
    let encoded, payload: [UInt8]
    /// In DTN time.
    let expiry: UInt64

    /// Converts to DTN time, which counts milliseconds from the year 2000.
    static func dtnTime(_ unixTime: Instant) -> UInt64 {
        UInt64(clamping: unixTime.nanoseconds / 1_000_000 - 946_684_800_000)
    }

    /// - Parameters:
    ///   - node: the node number of the source endpoint, `ipn:NODE.1`.
    ///   - lifetime: in milliseconds.
    init(node: UInt64, created: UInt64, sequence: UInt64, lifetime: UInt64, payload: [UInt8]) {
        typealias Item = (type: UInt8, value: UInt64, content: [UInt8])
        func number(_ value: UInt64) -> Item { (0, value, []) }
        func array(_ count: UInt64) -> Item { (4, count, []) }
        func string(_ type: UInt8, _ bytes: [UInt8]) -> Item { (type, UInt64(bytes.count), bytes) }
        /// Encodes a block as CBOR, and appends its CRC-32C, which is computed with the CRC field set to zero.
        func block(_ items: [Item]) -> [UInt8] {
            let bytes: [UInt8] = (items + [string(2, [0, 0, 0, 0])]).flatMap {
                Self.head($0.type, $0.value) + $0.content
            }
            var crc: UInt32 = .max
            for byte in bytes {
                crc ^= UInt32(byte)
                for _ in 0..<8 { crc = crc >> 1 ^ (crc & 1) * 0x82f6_3b78 }
            }
            return bytes.dropLast(4) + withUnsafeBytes(of: (~crc).bigEndian, Array.init)
        }
        let primary: [UInt8] = block([
            array(9), number(7), number(4), number(2),  // Version 7, must not be fragmented, CRC-32C.
            array(2), number(1), string(3, Self.destination),
            array(2), number(2), array(2), number(node), number(1),
            array(2), number(1), number(0),  // Status reports go to dtn:none.
            array(2), number(created), number(sequence), number(lifetime),
        ])
        let body: [UInt8] = block([array(6), number(1), number(1), number(0), number(2), string(2, payload)])
        encoded = Array([[0x9f], primary, body, [0xff]].joined())
        (id, self.payload, expiry) = (Keccak256.hash(encoded), payload, created + min(lifetime, .max - created))
    }

    /// Accepts only bundles of the shape above. Re-encoding the fields checks everything else, including the CRCs.
    init?(_ encoded: [UInt8]) {
        var rest: ArraySlice<UInt8> = encoded.dropFirst()
        var items: [(value: UInt64, content: ArraySlice<UInt8>)] = []
        while items.count < 26, let first = rest.popFirst() {
            let size: Int = first & 31 < 24 ? 0 : 1 << Int(first & 3)
            let value: UInt64 = size == 0 ? UInt64(first & 31) : rest.prefix(size).reduce(0) { $0 << 8 | UInt64($1) }
            let count: Int = (2...3).contains(first >> 5) ? Int(min(value, UInt64(Self.maxPayloadBytes))) : 0
            items.append((value, rest.dropFirst(size).prefix(count)))
            rest = rest.dropFirst(size + count)
        }
        guard items.count == 26 else { return nil }
        self.init(
            node: items[10].value, created: items[16].value, sequence: items[17].value, lifetime: items[18].value,
            payload: Array(items[25].content))
        guard self.encoded == encoded else { return nil }
    }

    /// The shortest CBOR head for a major type and its argument (RFC 8949, section 3).
    private static func head(_ type: UInt8, _ value: UInt64) -> [UInt8] {
        guard value >= 24 else { return [type << 5 | UInt8(value)] }
        let exponent: UInt8 = value <= 0xff ? 0 : value <= 0xffff ? 1 : value <= 0xffff_ffff ? 2 : 3
        return [type << 5 | (24 + exponent)] + withUnsafeBytes(of: value.bigEndian) { Array($0.suffix(1 << exponent)) }
    }
}
