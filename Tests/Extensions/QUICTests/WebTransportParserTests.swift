import StarlingQUIC
import Testing

@Suite("The WebTransport parser")
struct WebTransportParserTests {
    /// A reserved frame with a type of eight bytes, as Chromium sends it, then HEADERS with a length of two bytes.
    static let request: [UInt8] = [0xc0, 0, 0, 1, 0, 0, 0, 0x21, 2, 9, 9] + [0x01, 0x40, 4, 0, 0, 0xcf, 0xd7]

    func read(_ parts: [[UInt8]], on stream: Int64) throws -> [WebTransportParser.Event] {
        var parser = WebTransportParser()
        return try parts.map { part in try part.withUnsafeBytes { try parser.read($0, on: stream) } }
    }

    @Test func aRequestCompletesOnceWithItsLastByte() throws {
        let dripped = try read((Self.request + Self.request).map { [$0] }, on: 0)
        #expect(dripped.indices.filter { dripped[$0] != .consumed } == [Self.request.count - 1])
        for cut in Self.request.indices {
            let parts = [Array(Self.request[..<cut]), Self.request[cut...] + [0, 1, 7]]
            #expect(try read(parts, on: 0) == [.consumed, .requestCompleted])
        }
    }

    @Test func thePagesBytesFollowThePrefix() throws {
        #expect(try read([[0x40, 0x41, 0, 7, 7], [7]], on: 4) == [.payload(offset: 3), .payload(offset: 0)])
        let dripped = try read([[0x40], [], [0x41], [0x40], [0], [7]], on: 4)
        #expect(dripped == [.consumed, .consumed, .consumed, .consumed, .payload(offset: 1), .payload(offset: 0)])
    }

    @Test func otherStreamsAreIgnored() throws {
        for stream: Int64 in [2, 6, 8] { #expect(try read([[0x40, 0x41, 0, 7]], on: stream) == [.consumed]) }
    }

    @Test func violationsAreErrors() {
        let rows: [(bytes: [UInt8], stream: Int64, error: WebTransportError)] = [
            ([0x00, 1, 7], 0, .unexpectedFrame(0)),
            ([0x01] + [UInt8](repeating: 0xff, count: 8), 0, .requestTooLarge),
            (Array(repeatElement([0x21, 0], count: 5000).joined()), 0, .requestTooLarge),
            ([0x01, 0], 4, .invalidStreamPrefix),
            ([0x40, 0x41, 8], 4, .invalidStreamPrefix),
        ]
        for row in rows { #expect(throws: row.error) { try read([row.bytes], on: row.stream) } }
    }
}
