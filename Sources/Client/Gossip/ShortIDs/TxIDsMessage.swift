package import StarlingDevP2P
package import StarlingPrimitives
package import StarlingRLP

/// The key with which a node's peers compute the short IDs that they announce to it.
package struct ShortIDSalt: Hashable, Sendable {
    let key0: UInt64
    let key1: UInt64

    package init(key0: UInt64, key1: UInt64) { (self.key0, self.key1) = (key0, key1) }

    /// Derives the salt, which peers learn, from a secret key.
    init(derivedFrom secret: SipHash) { self.init(key0: secret.hash([0]), key1: secret.hash([1])) }

    /// Returns a transaction's short ID: the low 48 bits of the SipHash-2-4 of its hash.
    package func id(of hash: Hash32) -> UInt64 { SipHash(key: (key0, key1)).hash(hash) & 0xffff_ffff_ffff }
}

/// The messages of `st.txids/1` (docs/specs/txids-1.md).
///
/// The IDs that one side announces are numbered from zero. `ack` is the position of the first ID from the other side that
/// the sender may still ask to expand.
package enum TxIDsMessage: CapabilityMessage, Hashable {
    case salt(ShortIDSalt)
    /// Announces transactions. `first` is the position of the first ID.
    case newIDs(first: UInt64, ack: UInt64, [UInt64])
    /// Requests the `eth` announcements of the IDs at some positions below `ack`.
    case expand(ack: UInt64, positions: [UInt64])

    package static let reservedIDs: UInt8 = 3
    /// The maximum number of unacknowledged IDs in one direction of a connection.
    package static let window: Int = 4_096
    package static let newIDsID: UInt8 = 1
    private static let idBytes: Int = 6

    package static func traceName(of id: UInt8) -> String? {
        traceName(of: id, in: ["Salt", "NewIDs", "Expand"])
    }

    package var traceSummary: String? {
        if case .newIDs(let first, _, let ids) = self { "\(ids.count) from position \(first)" } else { nil }
    }

    package var id: UInt8 {
        switch self {
        case .salt: 0
        case .newIDs: Self.newIDsID
        case .expand: 2
        }
    }

    package var uploadClass: UploadClass { .control }

    package static func use(of id: UInt8) -> MessageUse { id == newIDsID ? .gossip : .other }

    package func encode(into writer: inout RLPWriter) {
        writer.list { list in
            switch self {
            case .salt(let salt):
                list.write(salt.key0)
                list.write(salt.key1)
            case .newIDs(let first, let ack, let ids):
                list.write(first)
                list.write(ack)
                list.write(Self.pack(ids))
            case .expand(let ack, let positions):
                list.write(ack)
                list.list { inner in for position in positions { inner.write(position) } }
            }
        }
    }

    package init(id: UInt8, payload: ArraySlice<UInt8>) throws(WireError) {
        guard id < Self.reservedIDs else { throw .unknownMessageID(id) }
        let message: Self?
        do {
            var reader: RLPReader = RLPReader(payload)
            var list: RLPReader = try reader.readList()
            message = try Self.read(id, &list)
            try list.expectEnd()
        } catch {
            throw WireError(error)
        }
        guard let message else { throw .ruleBroken }
        self = message
    }

    /// Returns nil if the last ID is truncated, or if the positions of the IDs would overflow.
    private static func read(_ id: UInt8, _ list: inout RLPReader) throws(RLPError) -> Self? {
        switch id {
        case 0: return .salt(ShortIDSalt(key0: try list.read(), key1: try list.read()))
        case newIDsID:
            let (first, ack): (UInt64, UInt64) = (try list.read(), try list.read())
            let bytes: ArraySlice<UInt8> = try list.readBytes(limit: window * idBytes)
            guard bytes.count.isMultiple(of: idBytes), first <= UInt64.max - UInt64(window) else { return nil }
            return .newIDs(first: first, ack: ack, unpack(bytes))
        default:
            let ack: UInt64 = try list.read()
            let positions: [UInt64] = try list.readList(limit: window) { (item) throws(RLPError) in
                try item.read(UInt64.self)
            }
            return .expand(ack: ack, positions: positions)
        }
    }

    private static func pack(_ ids: [UInt64]) -> [UInt8] {
        var bytes: [UInt8] = []
        bytes.reserveCapacity(ids.count * idBytes)
        for id in ids {
            for byte in 0..<idBytes { bytes.append(UInt8(truncatingIfNeeded: id >> (8 * byte))) }
        }
        return bytes
    }

    private static func unpack(_ bytes: ArraySlice<UInt8>) -> [UInt64] {
        stride(from: bytes.startIndex, to: bytes.endIndex, by: idBytes).map { (start: Int) -> UInt64 in
            var id: UInt64 = 0
            for byte in 0..<idBytes { id |= UInt64(bytes[start + byte]) << (8 * byte) }
            return id
        }
    }
}
