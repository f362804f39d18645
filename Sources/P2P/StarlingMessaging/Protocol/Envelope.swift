import RLP

/// An encoded message with the name of its type.
package struct Envelope: Hashable, Sendable {
    static let maxNameBytes: Int = 64
    /// The bytes that each message counts besides its payload, so that empty messages aren't free.
    static let overhead: Int = 256

    let name: String
    let payload: [UInt8]

    /// The size for flow control and queue limits.
    var cost: Int { payload.count + Self.overhead }

    package init<Value: P2PMessage>(_ message: Value) throws(MessageError) {
        name = Value.messageName
        guard name.utf8.count <= Self.maxNameBytes else {
            throw .coding("the message name \(name) exceeds \(Self.maxNameBytes) bytes; set a shorter messageName")
        }
        payload = try Self.payload(of: message)
    }

    /// Reads the name and the payload from a frame's list.
    init(_ list: inout RLPReader) throws(RLPError) {
        name = String(decoding: try list.readBytes(limit: Self.maxNameBytes), as: UTF8.self)
        payload = Array(try list.readBytes(limit: MessageProtocol.maxMessageBytes))
    }

    func write(to list: inout RLPWriter) {
        list.write(name.utf8)
        list.write(payload)
    }

    /// Encodes a value, and checks its size.
    package static func payload(of value: some Encodable) throws(MessageError) -> [UInt8] {
        let bytes: [UInt8] = try MessageCoding.encode(value)
        guard bytes.count <= MessageProtocol.maxMessageBytes else { throw .tooLarge(bytes: bytes.count) }
        return bytes
    }
}
