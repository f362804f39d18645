import Chain
import EthCrypto
import Primitives
import RLP

/// A message as a tree of RLP items, whatever its format means.
indirect enum Item {
    case bytes([UInt8])
    case list([Item])
    /// Bytes that are a list themselves, such as the extra data of a header.
    case wrapped(Item)

    private static let maxDepth = 12
    /// The bytes before the RLP of a message of a topic, such as an id.
    private static let maxPrefix = 4

    /// Splits a message into some bytes and a tree. One that isn't RLP is a single item.
    static func parts(of message: [UInt8]) -> (prefix: [UInt8], item: Item, isRLP: Bool) {
        for start in 0..<min(message.count, maxPrefix + 1) {
            if let item = list(in: message[start...], depth: 0) { return (Array(message[..<start]), item, true) }
        }
        return ([], .bytes(message), false)
    }

    private static func list(in bytes: ArraySlice<UInt8>, depth: Int) -> Item? {
        var reader = RLPReader(bytes)
        guard reader.nextIsList == true, let item = read(&reader, depth: depth), reader.isAtEnd else { return nil }
        return item
    }

    private static func read(_ reader: inout RLPReader, depth: Int) -> Item? {
        guard depth < maxDepth else { return nil }
        guard reader.nextIsList == true else {
            guard let bytes = try? reader.readBytes() else { return nil }
            // A number or a hash may look like a list by chance.
            let inner = bytes.count > 8 && bytes.count != 32 ? list(in: bytes, depth: depth + 1) : nil
            return inner.map(Item.wrapped) ?? .bytes(Array(bytes))
        }
        guard var list = try? reader.readList() else { return nil }
        var items: [Item] = []
        while !list.isAtEnd {
            guard let item = read(&list, depth: depth + 1) else { return nil }
            items.append(item)
        }
        return .list(items)
    }

    /// The items of a list; none for bytes.
    var children: [Item] {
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

    /// The value of up to two bytes.
    var smallNumber: Int? {
        guard case .bytes(let bytes) = self, bytes.count <= 2 else { return nil }
        return bytes.reduce(0) { $0 << 8 | Int($1) }
    }

    /// The header with other values. One that doesn't decode stays as it is.
    func changingHeader(_ change: (inout Header) -> Void) -> Item {
        guard var header = try? Header(rlp: rlp) else { return self }
        change(&header)
        return Self.parts(of: header.rlp).item
    }

    /// The item with another one in the place of a child.
    func replacing(_ index: Int, by child: Item) -> Item {
        var items = children
        items[index] = child
        return with(items)
    }

    /// The item in which the extra data of each header has the hash of its content again (`SealedHeader`).
    var mended: Item {
        if case .bytes = self { return self }
        var items = children.map(\.mended)
        if case .wrapped = self, items.count == 6, case .bytes(let vanity) = items[0], vanity.count == Hash32.byteCount
        {
            var reader = RLPReader(items[5].rlp)
            if let content = try? reader.readBytes() { items[0] = .bytes(Keccak256.hash(content).bytes) }
        }
        return with(items)
    }

    /// The list with other items.
    func with(_ items: [Item]) -> Item {
        if case .wrapped = self { .wrapped(.list(items)) } else { .list(items) }
    }
}

extension Item: RLPEncodable {
    func encode(to writer: inout RLPWriter) {
        switch self {
        case .bytes(let bytes): writer.write(bytes)
        case .list(let items): writer.write(list: items)
        case .wrapped(let item): writer.write(item.rlp)
        }
    }
}
