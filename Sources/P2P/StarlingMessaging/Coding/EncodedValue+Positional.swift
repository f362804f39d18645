// Values without their shape, which is all that earlier releases write and read.
extension EncodedValue {
    /// Throws if `values`, the encoding of `value`, is known not to give a peer of an earlier release the same value.
    package func checkPositional<Value: Codable>(of value: Value) throws(MessageError) {
        let type = Value.self
        let audit = PositionalAudit(.synthesized)
        let tree = try MessageError.encoding(type) { try ValueEncoder.tree(of: value, audit: audit) }
        let size = tree.values().count
        let isCompact =
            size > values.count && (size > MessageProtocol.maxMessageBytes || size + shape.count > Self.maxBytes)
        let survives =
            !isCompact && !audit.hasWideInteger && tree.keepsReleasedLimits
            && audit.parts.allSatisfy { $0.survivesByPosition(isEarlierRelease: true) }
        guard !survives else { return }
        throw .coding(
            "the peer runs an earlier release of Starling, which would lose or alter this \(type); upgrade the peer, "
                + "or use synthesized Codable conformances, and [UInt8] for large Data")
    }

    /// Whether decoding by position gives the value of `tree`, or at least the value that decoding by key gives.
    func survivesByPosition<Value: Codable>(
        _ type: Value.Type, tree: ValueNode, session: PositionalDecoder.Session
    ) -> Bool {
        func byPosition(_ session: PositionalDecoder.Session) -> ValueNode? {
            try? ValueEncoder.tree(of: PositionalDecoder.decode(type, from: values, session: session))
        }
        func byKey() -> ValueNode? { try? ValueEncoder.tree(of: decodeByKey(type, from: tree)) }

        guard let result = byPosition(session) else { return false }
        if result.matches(tree) { return true }
        // In this order, a property that reads a clock can't differ only in the positional decoding.
        guard let before = byKey(), let between = byPosition(.init()), let after = byKey() else { return false }
        return between.matches(before, after)
    }
}
