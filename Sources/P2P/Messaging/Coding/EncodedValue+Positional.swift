// Values without their shape, as `MessageCoding` writes most of them.
extension EncodedValue {
    /// Reading out of order skips items, so this bounds the cost of each read.
    private static let maxReorderedProperties: Int = 64

    /// Whether decoding by position gives the value of `tree`, or at least the value that decoding by key gives.
    func survivesByPosition<Value: Codable>(_ type: Value.Type, tree: ValueNode) -> Bool {
        func byPosition() -> ValueNode? {
            try? ValueEncoder.tree(of: PositionalDecoder.decode(type, from: values))
        }
        func byKey() -> ValueNode? { try? ValueEncoder.tree(of: decodeByKey(type, from: tree)) }

        guard let result = byPosition() else { return false }
        if result.matches(tree) { return true }
        // Decode by position between two decodings by key, so that a property that reads a clock can't differ only in
        // the positional one.
        guard let before = byKey(), let between = byPosition(), let after = byKey() else { return false }
        return between.matches(before, after)
    }

    /// Decodes in the order in which `init(from:)` reads. If the result encodes to other bytes, `encode(to:)` may have
    /// another order. A decoding in that order takes precedence if it encodes to the received bytes.
    func decodeByPosition<Value: Decodable>(_ type: Value.Type) throws -> Value {
        let value = try PositionalDecoder.decode(type, from: values)
        guard let tree = Self.tree(ofDecoded: value), tree.values() != values else { return value }
        let session = PositionalDecoder.Session()
        Self.collectPositions(in: tree, into: &session.positions)
        guard let reordered = try? PositionalDecoder.decode(type, from: values, session: session),
            Self.tree(ofDecoded: reordered)?.values() == values
        else { return value }
        return reordered
    }

    private static func collectPositions(in node: ValueNode, into positions: inout [ObjectIdentifier: [String: Int]]) {
        var position = 0
        for child in node.children {
            if let type = node.keyType, let key = child.key, position < maxReorderedProperties {
                positions[type, default: [:]][key] = position
            }
            position += child.isNamed ? 2 : 1
            collectPositions(in: child, into: &positions)
        }
    }
}
