import StarlingBencode
import StarlingPrimitives
import StarlingSansIO
import Testing

@Suite("Bencoding")
struct BencodeTests {
    /// The slice doesn't start at index 0, so that offsets must be relative.
    private func bytes(_ text: String) -> ArraySlice<UInt8> { Array("??\(text)".utf8).dropFirst(2) }

    @Test(
        arguments: [
            ("4:spam", Bencode("spam")), ("0:", Bencode("")), ("i0e", Bencode(0)), ("i-3e", Bencode(-3)),
            ("i9223372036854775807e", .integer(.max)), ("i-9223372036854775808e", .integer(.min)), ("le", .list([])),
            ("l4:spami7ee", .list([Bencode("spam"), Bencode(7)])),
            ("d1:Bi1e1:ai2e2:aadee", Bencode(["aa": .dictionary([:]), "a": Bencode(2), "nil": nil, "B": Bencode(1)])),
        ] as [(String, Bencode)])
    func vectors(text: String, value: Bencode) throws {
        #expect(try BencodeReader.parse(bytes(text)) == value)
        #expect(value.encoded[...] == bytes(text))
    }

    @Test(
        arguments: [
            ("", .truncated), ("5:spam", .truncated), ("9223372036854775807:", .truncated), ("l", .truncated),
            ("ie", .unexpectedByte(offset: 1)), ("i-e", .unexpectedByte(offset: 2)),
            ("i-0e", .unexpectedByte(offset: 2)),
            ("i03e", .unexpectedByte(offset: 2)), ("01:a", .unexpectedByte(offset: 1)),
            ("-1:", .unexpectedByte(offset: 0)),
            ("i9223372036854775808e", .unexpectedByte(offset: 19)),
            ("i-9223372036854775809e", .unexpectedByte(offset: 20)),
            ("di1ei2ee", .unexpectedByte(offset: 1)), ("d1:ae", .unexpectedByte(offset: 4)),
            ("i1ex", .unexpectedByte(offset: 3)), ("d1:ai1e1:ai2ee", .duplicateKey(offset: 7)),
        ] as [(String, BencodeError)])
    func invalidInput(text: String, error: BencodeError) {
        #expect(throws: error) { try BencodeReader.parse(bytes(text)) }
    }

    @Test func limits() throws {
        func nested(_ depth: Int) -> String {
            String(repeating: "l", count: depth) + String(repeating: "e", count: depth)
        }
        #expect(try BencodeReader.parse(bytes(nested(32))).list?.count == 1)
        #expect(throws: BencodeError.tooDeep) { try BencodeReader.parse(bytes(nested(33))) }
        #expect(try BencodeReader.parse(bytes("l0:0:e"), maxValues: 3).list?.count == 2)
        #expect(throws: BencodeError.tooManyValues(limit: 2)) { try BencodeReader.parse(bytes("l0:0:e"), maxValues: 2) }
    }

    @Test func rawValuesKeepTheirKeyOrder() throws {
        let input = bytes("d1:xl1:ve1:ad1:vd1:bi1e1:ai2eeee")
        #expect(try BencodeReader(input).rawValue(at: "a", "v") == bytes("d1:bi1e1:ai2ee"))
        #expect(try BencodeReader(input).rawValue(at: "v") == nil)
        #expect(try BencodeReader(input).rawValue(at: "x", "v") == nil)
    }

    @Test func randomValuesRoundTripAndTheirPrefixesAreTruncated() throws {
        var random = NodeRandom(seed: 1)
        func value(depth: Int) -> Bencode {
            let count = Int(random.next() % 4)
            switch random.next() % (depth == 0 ? 2 : 4) {
            case 0: return .integer(Int64(truncatingIfNeeded: random.next()) >> (random.next() % 64))
            case 1: return .bytes(random.bytes(count * 4))
            case 2: return .list((0..<count).map { _ in value(depth: depth - 1) })
            default:
                return .dictionary(Dictionary((0..<count).map { (random.bytes($0), value(depth: depth - 1)) }) { $1 })
            }
        }
        for _ in 0..<200 {
            let original = value(depth: 3)
            let encoded = original.encoded
            #expect(try BencodeReader.parse(encoded[...]) == original)
            for end in encoded.indices {
                #expect(throws: BencodeError.truncated) { try BencodeReader.parse(encoded[..<end]) }
            }
        }
    }

    @Test func hashesAndCompactEndpoints() {
        #expect(Hash20(sha1Of: bytes("abc")).description == "a9993e364706816aba3e25717850c26c9cd0d89d")
        #expect(Hash20(sha1Of: []).description == "da39a3ee5e6b4b0d3255bfef95601890afd80709")
        #expect(Endpoint("1.2.3.4:6881")?.compact == [1, 2, 3, 4, 0x1a, 0xe1])
        #expect(Endpoint(compact: [1, 2, 3, 4, 0x1a, 0xe1]) == Endpoint("1.2.3.4:6881"))
        #expect(Endpoint(compact: [1, 2, 3, 4, 5]) == nil && Endpoint(compact: []) == nil)
    }
}
