import StarlingQUIC

/// A browser's CONNECT stream or its page's stream. The result must not depend on the size of the reads.
package func fuzzWebTransport(_ bytes: [UInt8]) throws(BrokenProperty) {
    var input = FuzzInput(bytes)
    let (stream, readBytes) = (Int64(4 * input.choice(3)), 1 + Int(input.byte()))
    let text = Array(input.rest)
    let whole = parse(text, on: stream, readBytes: max(1, text.count))
    try require(whole == parse(text, on: stream, readBytes: readBytes), "the result depends on the size of the reads")
    try require(
        whole.responseCount <= (stream == WebTransportParser.connectStream ? 1 : 0), "a request is answered twice")
    try require(
        text.suffix(whole.payload.count).elementsEqual(whole.payload), "the payload isn't the end of the stream")
    try require(whole.payload.isEmpty || whole.payload.count <= text.count - 3, "the payload includes the prefix")
}

private struct Parsed: Equatable {
    var responseCount = 0
    var payload: [UInt8] = []
    var error: WebTransportError?
}

private func parse(_ text: [UInt8], on stream: Int64, readBytes: Int) -> Parsed {
    var (parser, parsed) = (WebTransportParser(), Parsed())
    for piece in text.pieces(of: readBytes) where parsed.error == nil {
        piece.withUnsafeBytes { bytes in
            do throws(WebTransportError) {
                switch try parser.read(bytes, on: stream) {
                case .consumed: break
                case .requestCompleted: parsed.responseCount += 1
                case .payload(let offset): parsed.payload += bytes[offset...]
                }
            } catch {
                parsed.error = error
            }
        }
    }
    return parsed
}

extension Seeds {
    @Sendable static func webTransport() -> [[UInt8]] {
        [[0, 0, 0x21, 1, 9, 1, 3, 0, 0, 0xcf, 7], [1, 1, 0x40, 0x41, 0, 5, 6, 7], [0, 2, 1, 0x80, 1, 0, 0]]
    }
}
