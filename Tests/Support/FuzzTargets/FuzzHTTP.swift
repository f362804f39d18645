import NIOHTTP1

/// An HTTP client that sends any bytes, or valid requests with any body. The first two bytes select which, and the size of a read.
package func fuzzHTTP(_ bytes: [UInt8]) throws(BrokenProperty) {
    var input = FuzzInput(bytes)
    let (isValid, readBytes) = (input.bool(), 1 + Int(input.byte()))
    var (text, bodies): ([UInt8], [[UInt8]]) = (isValid ? [] : Array(input.rest), [])
    while isValid, !input.isAtEnd {
        let (chunkBytes, body) = (Int(input.byte()), input.block())
        text += request(body, chunkBytes: chunkBytes)
        bodies.append(body)
    }
    let whole = try serve(text, readBytes: max(1, text.count))
    let pieces = try serve(text, readBytes: readBytes)
    try require(whole.map(\.head) == pieces.map(\.head), "the requests depend on the size of the reads")
    guard isValid else { return }
    for requests in [whole, pieces] {
        try require(
            requests.map(\.body) == bodies && requests.allSatisfy(\.isComplete), "a body doesn't arrive as sent")
    }
}

/// - Parameter chunkBytes: 0 for `Content-Length`.
private func request(_ body: [UInt8], chunkBytes: Int) -> [UInt8] {
    var text = Array("POST / HTTP/1.1\r\nHost: localhost\r\n".utf8)
    guard chunkBytes > 0 else { return text + "Content-Length: \(body.count)\r\n\r\n".utf8 + body }
    text += "Transfer-Encoding: chunked\r\n\r\n".utf8
    for chunk in body.pieces(of: chunkBytes) + [[]] {
        text += "\(String(chunk.count, radix: 16))\r\n".utf8
        text += chunk
        text += "\r\n".utf8
    }
    return text
}

private func serve(_ text: [UInt8], readBytes: Int) throws(BrokenProperty) -> [EmbeddedServer.Request] {
    let server = try EmbeddedServer()
    defer { server.close() }
    // A request of 16 bytes gets a response of 160, and the recorder keeps both.
    try HeldMemory.bounded("HTTP", wireBytes: text.count + 1024, factor: 64) {
        for piece in text.pieces(of: readBytes) { server.receive(piece) }
    }
    // Malformed bytes end the connection with SwiftNIO's own response. It comes twice if the decoder reports two errors.
    var output = server.output[...]
    let rejection = Array("HTTP/1.1 400 Bad Request\r\nConnection: close\r\nContent-Length: 0\r\n\r\n".utf8)
    for _ in 0..<2 where output.suffix(rejection.count) == rejection[...] { output.removeLast(rejection.count) }
    // No response body has a line break before its end, so each blank line ends a head.
    let responses = output.indices.count { output[$0...].starts(with: "\r\n\r\n".utf8) }
    let requests = server.requests.count
    try require(output.isEmpty || output.starts(with: "HTTP/1.1 ".utf8), "the output isn't HTTP")
    try require(responses == requests, "\(responses) responses to \(requests) requests")
    return server.requests
}

extension Seeds {
    static let webSocketHandshake =
        "GET / HTTP/1.1\r\nHost: localhost\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
        + "Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n\r\n"

    @Sendable static func http() -> [[UInt8]] {
        let post = "POST / HTTP/1.1\r\nHost: localhost:8545\r\nContent-Type: application/json; charset=utf-8\r\n"
        let texts = [
            post + "Content-Length: 2\r\nExpect: 100-continue\r\n\r\n{}GET //health/?a=%31&b HTTP/1.0\r\n\r\n",
            post + "Transfer-Encoding: chunked\r\n\r\n1;a=b\r\n[\r\n1\r\n]\r\n0\r\nTrailer: 1\r\n\r\n",
            post + "Content-Length: 1\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n",
            "OPTIONS http://[::1]:1/#a HTTP/1.1\r\nOrigin: https://example.org\r\n\r\nHEAD / HTTP/1.1\r\n\r\n",
            "GET / HTTP/1.1\r\nHost: a\r\nHost: é\r\nConnection: close\r\n\r\nGET", webSocketHandshake,
        ]
        let valid = FuzzOutput.program { output in
            output.put(1, 6, 0)
            output.put(block: Array("GET / HTTP/1.1\r\n\r\n".utf8))
            output.put(17)
            output.put(block: noise(100, 3))
        }
        return texts.map { [0, 4] + $0.utf8 } + [valid]
    }
}
