import RLP

// Corrects an `init(from:)` that reads its keys in another order than `encode(to:)` writes them.
extension PositionalDecoder {
    /// Reading out of order skips items, so this bounds the cost of each read.
    private static let maxReorderedProperties: Int = 64

    /// Calls `init(from:)`. If its keys are out of sequence, a decoding in the order of `encode(to:)` may take precedence.
    func initialize<T: Decodable>(_ type: T.Type) throws -> T {
        guard let evidence = session.evidence, session.positions.isEmpty else { return try T(from: self) }
        let first = attempt(type, inDeclaredOrder: false)
        guard first.order.strayType != nil, type is any Encodable.Type else { return try first.result.get() }
        var sample = first
        if case .failure = first.result, session.mayRepeat(item) { sample = attempt(type, inDeclaredOrder: true) }
        // A synthesized `init(from:)` skips constants, but never reverses keys.
        guard case .success(let value) = sample.result, sample.order.isIrregular(for: value),
            evidence == .irregular || (sample.order.isReversed && sample.order.hasSynthesizedKeys)
        else { return try first.result.get() }
        guard session.mayRepeat(item) else {
            if session.hasReordered { throw CodingFailure.tooMuchWork }
            return try first.result.get()
        }
        return try reordered(like: value, isReversed: sample.order.isReversed) ?? first.result.get()
    }

    private func attempt<T: Decodable>(
        _ type: T.Type, inDeclaredOrder: Bool
    ) -> (result: Result<T, any Error>, order: KeyOrder) {
        let outerOrder = exchange(&session.order, with: KeyOrder())
        let outerMode = exchange(&session.usesDeclaredOrder, with: inDeclaredOrder)
        let result = Result { try T(from: self) }
        session.usesDeclaredOrder = outerMode
        return (result, exchange(&session.order, with: outerOrder))
    }

    /// Decodes in the order in which `sample` encodes; nil unless the result encodes to the received item.
    private func reordered<T: Decodable>(like sample: T, isReversed: Bool) -> T? {
        guard let tree = Self.tree(of: sample) else { return nil }
        if tree.values()[...] == item.remaining { return sample }
        Self.collectPositions(in: tree, into: &session.positions)
        defer { session.positions = [:] }
        guard case .success(let value) = attempt(T.self, inDeclaredOrder: false).result else { return nil }
        // A skipped property, such as `let id = UUID()`, encodes differently each time.
        let onlySkips = !isReversed && (try? itemCount()) == tree.children.count
        guard onlySkips || Self.tree(of: value)?.values()[...] == item.remaining else { return nil }
        session.hasReordered = true
        return value
    }

    private func itemCount() throws(RLPError) -> Int {
        var reader = item
        var list = try reader.readList()
        var count = 0
        while !list.isAtEnd {
            try list.skip()
            count += 1
        }
        return count
    }

    private static func tree(of value: some Decodable) -> ValueNode? {
        guard let value = value as? any Encodable else { return nil }
        return try? ValueEncoder.tree(of: value)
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
