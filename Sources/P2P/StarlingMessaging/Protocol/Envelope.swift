import RLP

/// An encoded message with the name of its type, as it is on the wire.
struct Envelope: Hashable, Sendable {
    /// The bytes that each message counts besides its value, so that empty messages aren't free.
    static let overhead: Int = 256

    let name: String
    let value: EncodedValue

    /// The size for flow control and queue limits.
    var cost: Int { value.byteCount + Self.overhead }

    /// Whether it has the form of version 1: an unqualified name, and no shape.
    var isLegacy: Bool { value.shape.isEmpty }
}

extension Envelope {
    /// Reads the last elements of a frame's list.
    init(from list: inout RLPReader) throws(RLPError) {
        guard let name = String(validating: try list.readBytes(limit: MessageName.maxBytes), as: UTF8.self) else {
            throw .invalidValue
        }
        self.init(name: name, value: try Self.readValue(from: &list))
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
