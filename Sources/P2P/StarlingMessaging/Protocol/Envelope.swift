import RLP

/// An encoded message with the name of its type, as it is on the wire.
struct Envelope: Hashable, Sendable {
    /// The bytes that each message is charged in addition to its value, so that empty messages aren't free.
    static let overhead: Int = 256

    let name: String
    let value: EncodedValue
    /// Nil if only a type with exactly this name may receive the message.
    var alias: MessageAlias?

    /// The size for flow control and queue limits.
    var cost: Int { value.byteCount + Self.overhead }

    /// Whether it has the form of version 1: an unqualified name, and no shape.
    var isLegacy: Bool { value.shape.isEmpty }
}

extension Envelope {
    /// Reads the last elements of a frame's list.
    init(from list: inout RLPReader) throws(RLPError) {
        name = try String(wireText: list.readBytes(limit: MessageName.maxBytes))
        value = try Self.readValue(from: &list)
        guard !list.isAtEnd, !isLegacy else { return }
        alias = MessageAlias(
            name: try String(wireText: list.readBytes(limit: MessageAlias.maxBytes)),
            module: Array(try list.readBytes(limit: MessageAlias.maxBytes)))
    }

    func write(to list: inout RLPWriter) {
        list.write(name.utf8)
        Self.write(value, to: &list)
        guard let alias else { return }
        list.write(alias.name.utf8)
        list.write(alias.module)
    }

    static func readValue(from list: inout RLPReader) throws(RLPError) -> EncodedValue {
        let values = try list.readBytes(limit: MessageProtocol.maxMessageBytes)
        let shape = list.isAtEnd ? [] : try list.readBytes(limit: EncodedValue.maxBytes - values.count)
        return EncodedValue(values: Array(values), shape: Array(shape))
    }

    static func write(_ value: EncodedValue, to list: inout RLPWriter) {
        list.write(value.values)
        if !value.shape.isEmpty { list.write(value.shape) }
    }
}
