import StarlingHTTP
import StarlingJSONText

/// Any bytes on the IPC socket. The first two select the size of a read and the size limit of a message.
package func fuzzJSONSequence(_ bytes: [UInt8]) throws(BrokenProperty) {
    var input = FuzzInput(bytes)
    let (readBytes, maxBytes) = (1 + Int(input.byte()), 16 << input.choice(8))
    let text = Array(input.rest)
    let whole = try messages(in: text, readBytes: max(1, text.count), maxBytes: maxBytes)
    let pieces = try messages(in: text, readBytes: readBytes, maxBytes: maxBytes)
    try require(whole == pieces, "the messages depend on the size of the reads")

    var rest = text[...]
    for message in whole {
        rest = rest.drop { " \t\r\n".utf8.contains($0) }
        try require(rest.starts(with: message), "bytes are lost, added or reordered")
        rest = rest.dropFirst(message.count)
    }
    // Whatever the parser accepts as one request must be framed as one message.
    switch try? JSONReader.read(text) {
    case .object(let members) where text.count <= maxBytes: try requireOne(.object(members), in: whole)
    case .array(let elements) where text.count <= maxBytes: try requireOne(.array(elements), in: whole)
    default: break
    }
}

private func requireOne(_ value: JSON, in messages: [[UInt8]]) throws(BrokenProperty) {
    try require(messages.map { try? JSONReader.read($0) } == [value], "a valid value isn't one message")
}

/// The messages before the first fault.
private func messages(in text: [UInt8], readBytes: Int, maxBytes: Int) throws(BrokenProperty) -> [[UInt8]] {
    var sequence = JSONSequence(maxBytes: maxBytes)
    var messages: [[UInt8]] = []
    for piece in text.pieces(of: readBytes) {
        sequence.append(piece)
        do { while let message = try sequence.next() { messages.append(message) } } catch { break }
        try require(sequence.heldBytes <= maxBytes, "\(sequence.heldBytes) bytes are buffered")
    }
    try require(messages.allSatisfy { $0.count <= maxBytes }, "a message exceeds the limit")
    return messages
}

extension [UInt8] {
    /// The bytes as a socket delivers them in reads of `size` bytes.
    func pieces(of size: Int) -> [ArraySlice<UInt8>] {
        stride(from: 0, to: count, by: size).map { self[$0...].prefix(size) }
    }
}

extension Seeds {
    @Sendable static func jsonSequence() -> [[UInt8]] {
        let texts = [
            #"{"id":1,"method":"a}\"\\"}"#, "{\"a\":[1,{}]}\r\n\t [[],\"]\"]{}{\"open\":", "[1] 2 [3]",
            "[" + String(repeating: "0,", count: 40) + "0]",
        ]
        return texts.map { [2, 2] + $0.utf8 }
    }
}
