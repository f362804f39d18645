import StarlingRLP

/// An encoded message with the name of its type, as it is on the wire.
struct Envelope: Hashable, Sendable {
    /// The bytes that each message is charged in addition to its value, so that empty messages aren't free.
    static let overhead: Int = 256
    /// The size limit of an ignored element after the value.
    private static let maxIgnoredBytes: Int = 64

    let name: String
    let value: EncodedValue

    /// The size for flow control and queue limits.
    var cost: Int { value.byteCount + Self.overhead }
}

extension Envelope {
    /// Reads the last elements of a frame's list.
    init(from list: inout RLPReader) throws(RLPError) {
        name = try String(wireText: list.readBytes(limit: MessageName.maxBytes))
        value = try Self.readValue(from: &list)
        guard !list.isAtEnd else { return }
        // Release 0.4.0 appends an alias and a module name.
        for _ in 0..<2 { _ = try list.readBytes(limit: Self.maxIgnoredBytes) }
    }

    func write(to list: inout RLPWriter) {
        list.write(name.utf8)
        Self.write(value, to: &list)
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
