import StarlingBlocks
import StarlingEthCrypto
import StarlingPrimitives
import StarlingRLP

/// A message as a tree of RLP items, without a schema.
indirect enum RLPTree {
    case bytes([UInt8])
    case list([RLPTree])
    /// A byte string that itself encodes a list, such as a header's extra data.
    case wrapped(RLPTree)

    private static let maxDepth = 12
    /// The maximum number of bytes, such as an id, before the RLP of a topic message.
    private static let maxPrefix = 4

    /// Splits a message into a prefix and a tree. A message that isn't RLP becomes a single item.
    static func parts(of message: [UInt8]) -> (prefix: [UInt8], item: RLPTree, isRLP: Bool) {
        for start in 0..<min(message.count, maxPrefix + 1) {
            if let item = list(in: message[start...], depth: 0) { return (Array(message[..<start]), item, true) }
        }
        return ([], .bytes(message), false)
    }

    private static func list(in bytes: ArraySlice<UInt8>, depth: Int) -> RLPTree? {
        var reader = RLPReader(bytes)
        guard reader.nextIsList == true, let item = read(&reader, depth: depth), reader.isAtEnd else { return nil }
        return item
    }

    private static func read(_ reader: inout RLPReader, depth: Int) -> RLPTree? {
        guard depth < maxDepth else { return nil }
        guard reader.nextIsList == true else {
            guard let bytes = try? reader.readBytes() else { return nil }
            // A number or a hash may look like a list by chance.
            let inner = bytes.count > 8 && bytes.count != 32 ? list(in: bytes, depth: depth + 1) : nil
            return inner.map(RLPTree.wrapped) ?? .bytes(Array(bytes))
        }
        guard var list = try? reader.readList() else { return nil }
        var items: [RLPTree] = []
        while !list.isAtEnd {
            guard let item = read(&list, depth: depth + 1) else { return nil }
            items.append(item)
        }
        return .list(items)
    }

    /// The items of a list; none for bytes.
    var children: [RLPTree] {
        switch self {
        case .bytes: []
        case .list(let items): items
        case .wrapped(let item): item.children
        }
    }

    /// Whether it has the fields of a block's header.
    var isHeader: Bool {
        guard case .list(let fields) = self, fields.count >= 15, case .bytes(let bloom) = fields[6] else {
            return false
        }
        return bloom.count == 256
    }

    var isSignature: Bool { if case .bytes(let bytes) = self { bytes.count == Signature.byteCount } else { false } }

    /// The integer value of a string of up to two bytes.
    var smallNumber: Int? {
        guard case .bytes(let bytes) = self, bytes.count <= 2 else { return nil }
        return Int(bigEndianBytes: bytes)
    }

    /// Returns the header with a change applied, or unchanged if it doesn't decode.
    func changingHeader(_ change: (inout Header) -> Void) -> RLPTree {
        guard var header = try? Header(rlp: rlp) else { return self }
        change(&header)
        return Self.parts(of: header.rlp).item
    }

    /// Returns the item with one child replaced.
    func replacing(_ index: Int, by child: RLPTree) -> RLPTree {
        var items = children
        items[index] = child
        return with(items)
    }

    /// The item with the content hash in each header's extra data recomputed (`SealedHeader`).
    var withContentHashes: RLPTree {
        if case .bytes = self { return self }
        var items = children.map(\.withContentHashes)
        if case .wrapped = self, items.count == 6, case .bytes(let vanity) = items[0], vanity.count == Hash32.byteCount
        {
            var reader = RLPReader(items[5].rlp)
            if let content = try? reader.readBytes() { items[0] = .bytes(Keccak256.hash(content).bytes) }
        }
        return with(items)
    }

    /// Returns the list with its items replaced.
    func with(_ items: [RLPTree]) -> RLPTree {
        if case .wrapped = self { .wrapped(.list(items)) } else { .list(items) }
    }
}

extension RLPTree: RLPEncodable {
    func encode(to writer: inout RLPWriter) {
        switch self {
        case .bytes(let bytes): writer.write(bytes)
        case .list(let items): writer.write(list: items)
        case .wrapped(let item): writer.write(item.rlp)
        }
    }
}
