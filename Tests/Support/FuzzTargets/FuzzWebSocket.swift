import NIOCore
import NIOEmbedded
import NIOWebSocket
import StarlingHTTP

/// A WebSocket client that sends any bytes, or valid fragmented messages. The first three bytes select which, the size of a read and
/// the size limit of a message.
package func fuzzWebSocket(_ bytes: [UInt8]) throws(BrokenProperty) {
    var input = FuzzInput(bytes)
    let (isValid, readBytes, maxBytes) = (input.bool(), 1 + Int(input.byte()), 128 << input.choice(6))
    var (text, expected): ([UInt8], Received) = (isValid ? [] : Array(input.rest), Received())
    while isValid, !input.isAtEnd { text += message(&input, maxBytes: maxBytes, &expected) }
    let whole = try parse(text, readBytes: max(1, text.count), maxBytes: maxBytes)
    let pieces = try parse(text, readBytes: readBytes, maxBytes: maxBytes)
    try require(whole == pieces, "the messages depend on the size of the reads")
    try require(!isValid || whole == expected, "the messages don't arrive as sent")
    try checkReplies(to: text, readBytes: readBytes, maxBytes: maxBytes, whole)
}

/// What a client has sent before its first fault or close frame.
private struct Received: Equatable {
    var messages: [[UInt8]] = []
    var pings: [[UInt8]] = []
    var hasEnded = false
}

/// The frames of one message, with pings between its fragments if the input says so.
private func message(_ input: inout FuzzInput, maxBytes: Int, _ expected: inout Received) -> [UInt8] {
    let (fragmentBytes, hasPings, mask) = (1 + 4 * Int(input.byte()), input.bool(), input.byte())
    let payload = Array(input.block().prefix(maxBytes))
    expected.messages.append(payload)
    let fragments = payload.isEmpty ? [[]] : payload.pieces(of: fragmentBytes)
    var text: [UInt8] = []
    for (index, fragment) in fragments.enumerated() {
        text += frame((index == 0 ? 2 : 0) | (index == fragments.count - 1 ? 0x80 : 0), fragment, mask: mask)
        guard hasPings else { continue }
        text += frame(0x89, fragment.prefix(125), mask: mask)
        expected.pings.append(Array(fragment.prefix(125)))
    }
    return text
}

/// A client's frame (RFC 6455, section 5.2).
private func frame(_ first: UInt8, _ payload: ArraySlice<UInt8>, mask: UInt8) -> [UInt8] {
    let key: [UInt8] = [mask, mask &+ 1, mask &* 3, ~mask]
    let count = payload.count
    let length: [UInt8] = count < 126 ? [0x80 | UInt8(count)] : [0xfe, UInt8(count >> 8), UInt8(count & 0xff)]
    let masked: [UInt8] = payload.enumerated().map { $1 ^ key[$0 & 3] }
    return [[first], length, key, masked].flatMap(\.self)
}

private func parse(_ text: [UInt8], readBytes: Int, maxBytes: Int) throws(BrokenProperty) -> Received {
    let channel = EmbeddedChannel(handler: ByteToMessageHandler(WebSocketFrameDecoder(maxFrameSize: maxBytes)))
    defer { _ = try? channel.finish() }
    var (messages, received) = (WebSocketMessages(maxBytes: maxBytes), Received())
    for piece in text.pieces(of: readBytes) where !received.hasEnded {
        let isMalformed = (try? channel.writeInbound(ByteBuffer(bytes: piece))) == nil
        while !received.hasEnded, let frame = try? channel.readInbound(as: WebSocketFrame.self) {
            do {
                switch try messages.take(frame) {
                case .message(let message): received.messages.append(message)
                case .ping(let bytes): received.pings.append(Array(bytes.readableBytesView))
                case .closed: received.hasEnded = true
                case .pong, nil: break
                }
            } catch {
                received.hasEnded = true
            }
            try require(messages.heldBytes <= maxBytes, "\(messages.heldBytes) bytes of fragments are buffered")
        }
        if isMalformed { received.hasEnded = true }
    }
    try require(received.messages.allSatisfy { $0.count <= maxBytes }, "a message exceeds the limit")
    return received
}

/// The whole server must send one pong per ping, then one close frame if the connection ends, and nothing else.
private func checkReplies(
    to text: [UInt8], readBytes: Int, maxBytes: Int, _ received: Received
) throws(BrokenProperty) {
    let server = try EmbeddedServer(maxMessageBytes: maxBytes)
    defer { server.close() }
    server.receive(Seeds.webSocketHandshake.utf8)
    try require(server.output.starts(with: "HTTP/1.1 101".utf8), "the handshake fails")
    let start = server.output.count
    try HeldMemory.bounded("WebSocket", wireBytes: text.count + 1024, factor: 16) {
        for piece in text.pieces(of: readBytes) { server.receive(piece) }
    }
    let pongs: [UInt8] = received.pings.flatMap { [0x8a, UInt8($0.count)] + $0 }
    try require(server.output[start...].starts(with: pongs), "a ping gets no pong with its payload")
    let rest = Array(server.output[(start + pongs.count)...])
    let isCloseFrame = rest.count >= 2 && rest[0] == 0x88 && rest[1] <= 125 && rest.count == 2 + Int(rest[1])
    try require(received.hasEnded ? isCloseFrame : rest.isEmpty, "after the pongs, the server sends \(rest)")
}

extension Seeds {
    @Sendable static func webSocket() -> [[UInt8]] {
        let frames: [[[UInt8]]] = [
            [frame(0x01, [91], mask: 1), frame(0x89, [7], mask: 2), frame(0x80, [93], mask: 3)],
            [frame(0x8a, [], mask: 0), frame(0x88, [3, 232], mask: 4), frame(0x89, [], mask: 0)],
            [frame(0x02, noise(100, 4)[...], mask: 5), frame(0x80, noise(100, 5)[...], mask: 6)],
            // One fault each: no mask, a reserved bit, a stray continuation, a fragmented ping, a length of 2^63.
            [[0x81, 0]], [frame(0xc1, [], mask: 0)], [frame(0x80, [], mask: 0)], [frame(0x09, [], mask: 0)],
            [[0x82, 0xff, 0x80, 0, 0, 0, 0, 0, 0, 0, 1, 2, 3, 4]],
        ]
        let valid = FuzzOutput.program { output in
            output.put(1, 9, 3, 40, 1, 77)
            output.put(block: noise(400, 6))
            output.put(0, 0, 0, 0, 0)
        }
        return frames.map { [0, 2, 0] + $0.joined() } + [valid]
    }
}
