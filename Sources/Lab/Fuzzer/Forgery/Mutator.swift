import StarlingBlocks
import StarlingPrimitives
import StarlingRLP
import StarlingSansIO
import StarlingStorage

/// Mutates one field of a message according to its apparent type: numbers get boundary values, hashes and addresses are
/// replaced with known ones, and lists lose or repeat items.
struct Mutator {
    let committee: Committee
    /// Recent blocks.
    let blocks: [ChainHead]
    var random: NodeRandom

    /// The length of an inflated list. A header can have 1,024 seals.
    private static let inflated = 1000
    /// The header fields with their mutation weights. The node itself checks most of them.
    private static let headerFields: [(name: String, weight: Int)] = [
        ("parent", 1), ("ommers", 1), ("beneficiary", 4), ("state root", 1), ("transactions root", 0),
        ("receipts root", 0), ("bloom", 0), ("difficulty", 3), ("number", 2), ("gas limit", 1), ("gas used", 0),
        ("timestamp", 10), ("extra data", 4), ("mix hash", 1), ("nonce", 2), ("base fee", 1),
    ]

    /// Returns the message with each block replaced by a different valid one; nil if it has no block.
    static func withOtherBlock(_ message: [UInt8]) -> [UInt8]? {
        func other(_ item: RLPTree) -> RLPTree {
            guard item.isHeader else { return item.children.isEmpty ? item : item.with(item.children.map(other)) }
            return item.changingHeader { $0.gasLimit &+= 1 }
        }
        let (prefix, root, isRLP) = RLPTree.parts(of: message)
        let bytes = prefix + other(root).rlp
        return isRLP && bytes != message ? bytes : nil
    }

    /// - Returns: the mutated message, and a description of the change.
    mutating func apply(to message: [UInt8]) -> (bytes: [UInt8], text: String) {
        let (prefix, root, isRLP) = RLPTree.parts(of: message)
        guard isRLP else { return raw(message) }
        var paths: [[Int]] = []
        Self.collect(root, at: [], weight: nil, into: &paths)
        let (item, text) = mutate(root, at: random.pick(paths)[...], name: [])
        return (prefix + item.rlp, text)
    }

    /// Collects the path of each field, repeated by its weight. Numbers and lists affect control flow more than hashes
    /// do.
    private static func collect(_ item: RLPTree, at path: [Int], weight: Int?, into paths: inout [[Int]]) {
        let defaultWeight =
            switch item {
            case .bytes(let bytes): bytes.count <= 8 || bytes.count > 65 ? 3 : 1
            case .list, .wrapped: item.isHeader ? 14 : item.children.isEmpty ? 1 : 4
            }
        paths += repeatElement(path, count: weight ?? defaultWeight)
        // The items of a long list are alike.
        for (index, child) in item.children.prefix(item.isHeader ? headerFields.count : 6).enumerated() {
            collect(child, at: path + [index], weight: item.isHeader ? headerFields[index].weight : nil, into: &paths)
        }
    }

    private mutating func mutate(_ item: RLPTree, at path: ArraySlice<Int>, name: [String]) -> (RLPTree, String) {
        guard let index = path.first else {
            if item.isHeader, !blocks.isEmpty { return reparented(item) }
            let (changed, text) = if case .bytes(let bytes) = item { field(bytes) } else { list(item) }
            let label = name.joined(separator: ".")
            return (
                changed,
                "\(label.isEmpty ? "the list" : label.first?.isNumber == true ? "field " + label : label) \(text)"
            )
        }
        let name =
            item.isHeader && index < Self.headerFields.count ? [Self.headerFields[index].name] : name + ["\(index)"]
        let (child, text) = mutate(item.children[index], at: path.dropFirst(), name: name)
        return (item.replacing(index, by: child), text)
    }

    /// Moves a header onto another parent.
    private mutating func reparented(_ item: RLPTree) -> (RLPTree, String) {
        let parent = random.pick(blocks)
        let reparented = item.changingHeader { header in
            (header.parentHash, header.number) = (parent.hash, parent.number + 1)
            header.baseFeePerGas = GasRules.nextBaseFee(parent: parent.header, config: committee.genesis.config)
        }
        return (reparented, "on \(MessageNames.words(for: parent.header))")
    }

    private mutating func list(_ item: RLPTree) -> (RLPTree, String) {
        var items = item.children
        guard let last = items.last else { return (item.with([.bytes([1])]), "has an item") }
        let index = random.below(items.count)
        switch random.below(8) {
        case 0: return (item.with([]), "is empty")
        case 1: return (item.with([items[index]]), "has one item")
        case 2: return (item.with(items.dropLast()), "lacks its last item")
        case 3: return (item.with(items.map { _ in items[index] }), "repeats one item")
        case 4 where last.rlp.count < 300, 7 where last.rlp.count < 300:
            return (item.with(Array(repeating: last, count: Self.inflated)), "has \(Self.inflated) items")
        case 5: return (item.with(items.reversed()), "is reversed")
        default:
            items.append(items[index])
            return (item.with(items), "has an item twice")
        }
    }

    private mutating func field(_ bytes: [UInt8]) -> (RLPTree, String) {
        let (changed, text): ([UInt8], String) =
            if random.below(12) == 0 {
                raw(bytes)
            } else if bytes.count <= 8 {
                // A header's nonce is zero-padded.
                number(UInt64(bigEndianBytes: bytes), isPadded: bytes.count == 8 && bytes[0] == 0)
            } else if bytes.count == Address.byteCount {
                address()
            } else if bytes.count == Hash32.byteCount, random.below(3) > 0, !blocks.isEmpty {
                (random.pick(blocks).hash.bytes, "is another block's hash")
            } else {
                text(bytes) ?? raw(bytes)
            }
        return (.bytes(changed), text)
    }

    private mutating func number(_ value: UInt64, isPadded: Bool) -> ([UInt8], String) {
        guard isPadded || random.below(16) > 0 else { return (Array(repeating: 0xff, count: 32), "= 2^256 - 1") }
        let (other, text) = other(than: value)
        let bytes = withUnsafeBytes(of: other.bigEndian) { Array($0) }
        return (isPadded ? bytes : Array(bytes.drop { $0 == 0 }), text)
    }

    private mutating func other(than value: UInt64) -> (UInt64, String) {
        let limits: [(UInt64, String)] = [
            (0, "0"), (.max, "2^64 - 1"), (.max, "2^64 - 1"), (1 << 63, "2^63"), (1 << 63 - 1, "2^63 - 1"),
            (1 << 31 - 1, "2^31 - 1"),
        ]
        if random.below(5) < 2 {
            let (limit, text) = random.pick(limits)
            return (limit, "= " + text)
        }
        let step: Int64 = random.pick([1, 1, -1, -1, 2, -2, 3, 4, 7, -30, 1000, 1000, 1_000_000])
        return (value &+ UInt64(bitPattern: step), step > 0 ? "+ \(step)" : "- \(-step)")
    }

    private mutating func address() -> ([UInt8], String) {
        guard random.below(4) > 0 else { return (random.bytes(Address.byteCount), "is a non-validator") }
        let index = random.below(committee.addresses.count)
        return (committee.addresses[index].bytes, "is \(Instances.name(of: index))")
    }

    /// Replaces a number in a text, such as JSON. Nil for other bytes.
    private mutating func text(_ bytes: [UInt8]) -> ([UInt8], String)? {
        func isDigit(_ index: Int) -> Bool { bytes.indices.contains(index) && (0x30...0x39).contains(bytes[index]) }
        guard bytes.allSatisfy({ (0x20..<0x7f).contains($0) }) else { return nil }
        let starts = bytes.indices.filter { isDigit($0) && ($0 == 0 || " :,[".utf8.contains(bytes[$0 - 1])) }
        guard !starts.isEmpty else { return nil }
        let start = random.pick(starts)
        let end = (start...).first { !isDigit($0) } ?? start
        let old = String(decoding: bytes[start..<end], as: UTF8.self)
        let new =
            random.below(3) == 0
            ? random.pick(["-1", "0.5", "null", "\"\"", "[]"]) : "\(other(than: UInt64(old) ?? 0).0)"
        return (Array(bytes[..<start]) + new.utf8 + bytes[end...], "has \(new) for \(old)")
    }

    /// Mutates opaque bytes. Most mutations avoid the end, where signatures often are.
    private mutating func raw(_ bytes: [UInt8]) -> ([UInt8], String) {
        var bytes = bytes
        let offset = random.below(random.pick([bytes.count, min(bytes.count, 40)]) + 1)
        switch random.below(6) {
        case 0: return (Array(bytes[..<offset]), "ends after \(offset) bytes")
        case 1: return (Array(bytes[offset...]), "lacks its first \(offset) bytes")
        case 2 where offset < bytes.count:
            for index in offset..<min(bytes.count, offset + 8) { bytes[index] = 0xff }
            return (bytes, "has 0xff from byte \(offset)")
        case 3, 4:
            guard offset < bytes.count else { fallthrough }
            bytes[offset] ^= 1 << UInt8(random.below(8))
            return (bytes, "has another byte \(offset)")
        default:
            let count = random.pick([1, 20, 32])
            bytes.insert(contentsOf: random.bytes(count), at: offset)
            return (bytes, "has \(count) more bytes")
        }
    }
}

extension NodeRandom {
    /// - Parameter bound: at least 1.
    mutating func below(_ bound: Int) -> Int { Int(next() % UInt64(bound)) }

    /// - Parameter elements: at least one.
    mutating func pick<Element>(_ elements: [Element]) -> Element { elements[below(elements.count)] }
}
