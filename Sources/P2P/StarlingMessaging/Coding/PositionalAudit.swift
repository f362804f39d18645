/// Collects the parts of a value that may not survive without their shape, and whose `init(from:)` may be called.
final class PositionalAudit {
    struct Part {
        let type: any Codable.Type
        let tree: ValueNode
    }

    private static let foundationModules: [Substring] = [
        "Foundation", "FoundationEssentials", "FoundationInternationalization",
    ]

    private let evidence: KeyOrder.Evidence
    private var foundationTypes: [ObjectIdentifier: Bool] = [:]
    /// None of them contains another.
    private(set) var parts: [Part] = []
    /// Whether a container has a 128-bit integer, which earlier releases read only in a generic type.
    var hasWideInteger: Bool = false

    init(_ evidence: KeyOrder.Evidence) { self.evidence = evidence }

    func add(_ type: any Codable.Type, _ tree: ValueNode) {
        // A copy, because the parent will give the node a key.
        parts.append(Part(type: type, tree: ValueNode(tree.kind, bytes: tree.bytes, children: tree.children)))
    }

    /// Examines the result of an `encode(to:)`, before which there were `start` parts.
    func examine(_ value: some Encodable, _ tree: ValueNode, order: KeyOrder, start: Int) {
        guard isSuspect(value, tree, order), let type = type(of: value) as? any Codable.Type else { return }
        parts.removeSubrange(start...)
        add(type, tree)
    }

    private func isSuspect<Value>(_ value: Value, _ tree: ValueNode, _ order: KeyOrder) -> Bool {
        if tree.kind.isContainer, isFromFoundation(Value.self) { return true }
        guard evidence == .irregular else { return order.isIrregular(for: value) && order.hasSynthesizedKeys }
        if order.isDynamic || order.isIrregular(for: value) { return true }
        // An enum that writes only its associated value can be decoded only by trying types.
        guard tree.wrappers > 0 || tree.children.isEmpty, !(value is any RawRepresentable) else { return false }
        let mirror = Mirror(reflecting: value)
        return mirror.displayStyle == .enum && !mirror.children.isEmpty
    }

    private func isFromFoundation(_ type: Any.Type) -> Bool {
        if let known = foundationTypes[ObjectIdentifier(type)] { return known }
        let result = Self.foundationModules.contains(String(reflecting: type).prefix { $0 != "." })
        foundationTypes[ObjectIdentifier(type)] = result
        return result
    }
}

extension PositionalAudit.Part {
    func survivesByPosition(isEarlierRelease: Bool) -> Bool {
        let session = PositionalDecoder.Session()
        session.isEarlierRelease = isEarlierRelease
        let type = self.type
        return encoded.survivesByPosition(type, tree: tree, session: session)
    }

    var decodesByKey: Bool {
        get throws {
            let type = self.type
            do { try encoded.checkDecoding(of: tree, as: type) } catch is MessageError { return false }
            return true
        }
    }

    private var encoded: EncodedValue { EncodedValue(values: tree.values(), shape: []) }
}
