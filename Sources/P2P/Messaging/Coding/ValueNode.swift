import StarlingRLP

/// One value in the tree between a `Codable` type and its wire form.
final class ValueNode {
    /// The raw values are those of the wire format (docs/specs/message-values.md).
    enum Kind: UInt8 {
        case bool, unsigned, signed, float, double, text, bytes, data
        /// An item in the type's own RLP encoding.
        case opaque
        case record, list, optional
        /// An optional property whose key counts as missing if it is nil.
        case omissible
        /// A dictionary whose keys are coding keys.
        case map
        /// Any other dictionary.
        case pairs

        var isContainer: Bool { rawValue >= Self.record.rawValue }
        var isOptional: Bool { self == .optional || self == .omissible }
        var isDictionary: Bool { self == .map || self == .pairs }
    }

    var kind: Kind
    /// Whether the key precedes the value on the wire, as the name of an enum case does.
    var isNamed: Bool = false
    /// Set for the children of a record.
    var key: String?
    /// The content of `text`, `bytes` and `data`, or the RLP item of any other leaf.
    var bytes: ArraySlice<UInt8>
    var children: [ValueNode]
    /// The `CodingKey` type with which a record was encoded on this node.
    var keyType: ObjectIdentifier?

    init(_ kind: Kind, bytes: ArraySlice<UInt8> = [], children: [ValueNode] = []) {
        self.kind = kind
        self.bytes = bytes
        self.children = children
    }

    /// The value inside any optionals, or the innermost optional if that is nil.
    var unwrapped: ValueNode { kind.isOptional ? children.first?.unwrapped ?? self : self }
    var isNil: Bool { unwrapped.kind.isOptional }
    var isOmitted: Bool { kind == .omissible && children.isEmpty }

    var containsNaN: Bool {
        switch kind {
        case .float: (try? Float(bitPattern: UInt32(rlp: bytes)))?.isNaN == true
        case .double: (try? Double(bitPattern: UInt64(rlp: bytes)))?.isNaN == true
        default: children.contains(where: \.containsNaN)
        }
    }

    var hasRepeatedKey: Bool {
        kind == .record && children.count > 1 && Set(children.map(\.key)).count < children.count
            || children.contains(where: \.hasRepeatedKey)
    }

    /// The number of values if each byte of a `Data` counts as one.
    var expandedCount: Int { children.reduce(kind == .data ? 1 + bytes.count : 1) { $0 + $1.expandedCount } }

    /// Returns the RLP item of the value.
    ///
    /// - Parameter compact: whether `Data` is a byte string instead of a list.
    func values(compact: Bool = false) -> [UInt8] {
        var writer = RLPWriter()
        write(to: &writer, compact: compact)
        return writer.bytes
    }

    private func write(to writer: inout RLPWriter, compact: Bool) {
        if isNamed, let key { writer.write(Array(key.utf8)) }
        switch kind {
        case .bool, .unsigned, .signed, .float, .double, .opaque: writer.writeRaw(bytes)
        case .data where !compact: writer.write(listOf: FoundationData.listPayload(of: bytes)[...])
        case .text, .bytes, .data: bytes.withUnsafeBytes { writer.write($0) }
        case .record, .list, .optional, .omissible, .map, .pairs:
            writer.list { list in for child in children { child.write(to: &list, compact: compact) } }
        }
    }
}

// Messages needn't be `Equatable`, so values are compared by their trees.
extension ValueNode {
    /// Whether both are the same, except for the order of children, which `encode(to:)` may take from a hash table.
    func matches(_ other: ValueNode) -> Bool { equals(other) || fingerprint == other.fingerprint }

    /// Whether this matches two encodings of one value wherever they match each other. They differ in a property
    /// such as `let id = UUID()`, which is encoded but never decoded.
    func matches(_ first: ValueNode, _ second: ValueNode) -> Bool {
        if first.matches(second) { return matches(first) }
        guard first.children.count == second.children.count else { return true }
        return children.count == first.children.count
            && zip(children, zip(first.children, second.children)).allSatisfy { $0.matches($1.0, $1.1) }
    }

    private func equals(_ other: ValueNode) -> Bool {
        kind == other.kind && key == other.key && bytes == other.bytes
            && children.elementsEqual(other.children) { $0.equals($1) }
    }

    private var fingerprint: Int {
        var hasher = Hasher()
        hasher.combine(kind)
        hasher.combine(key)
        bytes.withUnsafeBytes { hasher.combine(bytes: $0) }
        hasher.combine(children.reduce(0) { $0 &+ $1.fingerprint })
        return hasher.finalize()
    }
}
