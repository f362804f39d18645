package import StarlingBencode

/// A value in the DHT (BEP 44).
package enum DHTItem: Hashable, Sendable {
    /// The bytes are one bencoded value, exactly as on the wire.
    case immutable(bencoded: [UInt8])
    case signed(SignedValue)

    static let maxValueBytes: Int = 1000
    static let maxSaltBytes: Int = 64

    /// Creates an immutable item.
    package init(_ value: Bencode) { self = .immutable(bencoded: value.encoded) }

    /// The key under which the item is stored.
    package var key: Hash20 {
        switch self {
        case .immutable(let bencoded): Hash20(sha1Of: bencoded[...])
        case .signed(let value): SignedValue.key(publicKey: value.publicKey, salt: value.salt)
        }
    }

    package var bencoded: [UInt8] {
        switch self {
        case .immutable(let bencoded): bencoded
        case .signed(let value): value.bencoded
        }
    }

    package var signed: SignedValue? { if case .signed(let value) = self { value } else { nil } }

    /// Why no node would store the item; nil if it is valid.
    var defect: DHTError? {
        if bencoded.count > Self.maxValueBytes { return .valueTooLarge(bytes: bencoded.count) }
        if let salt = signed?.salt, salt.count > Self.maxSaltBytes { return .saltTooLarge(bytes: salt.count) }
        // A message nests the value two levels deep, which counts against the parser's limit.
        let nested: [Bencode]? = (try? BencodeReader.parse((Array("ll".utf8) + bencoded + Array("ee".utf8))[...]))?.list
        return nested?.map(\.list?.count) != [1] || signed?.isAuthentic == false ? .invalidValue : nil
    }

    /// The sequence number. An immutable item ranks lowest, so it can't displace a signed one whose key it imitates.
    var sequence: Int64 { signed?.sequence ?? -1 }

    /// Whether this item may replace `old`, which has the same key, or is the same value.
    func mayReplace(_ old: DHTItem, cas: Int64?) -> Bool {
        if sequence == old.sequence { return bencoded == old.bencoded }
        return sequence > old.sequence && (cas ?? old.sequence) == old.sequence
    }
}
