import Foundation
import StarlingP2P
import Testing

@Suite("Values with their shape")
struct EncodedValueTests {
    private typealias Box = CodingSamples.Box
    private typealias Untagged = CodingSamples.Untagged

    private func expectUnchanged<Value: Codable & Equatable>(_ value: Value) throws {
        let encoded = try EncodedValue(value)
        #expect(try encoded.decode(as: Value.self) == value)
        #expect(try MessageCoding.decode(Value.self, from: MessageCoding.encode(value)) == value)
    }

    /// Checks a value, then wraps it in a random container and repeats. Returns how many of these survive JSON.
    private func compareWithJSON<Value: Codable & Equatable>(
        _ value: Value, layers: Int, _ random: inout NodeRandom
    ) throws -> Int {
        guard let copy = try? JSONDecoder().decode([Value].self, from: JSONEncoder().encode([value])), copy == [value]
        else { return 0 }
        try expectUnchanged(value)
        guard layers > 0 else { return 1 }
        switch random.next() % 5 {
        case 0: return try 1 + compareWithJSON([value, value], layers: layers - 1, &random)
        case 1: return try 1 + compareWithJSON([nil, value] as [Value?], layers: layers - 1, &random)
        case 2: return try 1 + compareWithJSON(["a": value], layers: layers - 1, &random)
        default: return try 1 + compareWithJSON(Box(value: value), layers: layers - 1, &random)
        }
    }

    @Test(arguments: UInt64(0)..<20)
    func whatSurvivesJSONSurvives(seed: UInt64) throws {
        var random = NodeRandom(seed: seed)
        for value in CodingSamples.values(&random) {
            let compared = try compareWithJSON(value, layers: 2, &random)
            #expect(compared > 0, "JSON doesn't preserve \(value)")
        }
    }

    @Test func valuesThatJSONAltersSurviveToo() throws {
        try expectUnchanged(MessageCodingTests.Everything())
        try expectUnchanged([Untagged.real(2), .integer(2), .real(.infinity)])
        try expectUnchanged([.some(.null), .none] as [Untagged?])
    }

    @Test func ourValueTypesSurviveBothCoders() throws {
        var random = NodeRandom(seed: 1)
        let key = PrivateKey.generate(using: &random)
        let record = try NodeRecord(
            text: "enr:-IS4QHCYrYZbAKWCBRlAy5zzaDZXJBGkcnh4MHcBFZntXNFrdvJjX04jRzjzCBOonrkTfj499SZuOh8R33Ls8RRcy5wB"
                + "gmlkgnY0gmlwhH8AAAGJc2VjcDI1NmsxoQPKY0yuDUmstAHYpMa2_oxVtw0RW_QAdpzBQA8yWM0xOIN1ZHCCdl8")
        let url = EnodeURL(publicKey: key.publicKey, host: .name("example.com"), tcpPort: 1, udpPort: 2)
        let topic = Topic("news", publishers: [key.publicKey.nodeID])
        let values: [any Codable & Hashable] = [
            key.sign(.zero), key.publicKey, UInt256.max, IPAddress.loopback, Endpoint(ip: .v6(1, 2), port: 3), url,
            record, try NodeReference(record.description), NodeReference.named(url), CapabilityName("a", version: 2),
            topic, TopicMessageID.zero, Instant(nanoseconds: -1),
        ]
        for value in values {
            let compared = try compareWithJSON(value, layers: 1, &random)
            #expect(compared == 2, "\(value)")
        }
        #expect(try EncodedValue(topic).decode(as: Topic.self).publishers == topic.publishers)
        #expect(try EncodedValue(key.sign(.zero)).values == key.sign(.zero).bytes.rlp)
        #expect(!(key as Any is any Encodable))
        #expect(throws: MessageError.self) {
            try EncodedValue(EnodeURL(publicKey: key.publicKey, host: nil, tcpPort: 1))
        }
        #expect(throws: MessageError.self) { try MessageCoding.decode(Topic.self, from: [0xc2, 0x80, 0xc0]) }
    }

    @Test func dataFillsAMessage() throws {
        for count in [300_000, 999_992] {
            let photo = Box(value: Data(repeating: 0xff, count: count))
            let encoded = try EncodedValue(photo)
            #expect(encoded.values.count == count + 8)
            try expectUnchanged(photo)
        }
        #expect(throws: MessageError.tooLarge(bytes: 1_000_001)) { try EncodedValue(Box(value: Data(count: 999_993))) }
        struct Both: Codable, Equatable { let bytes: [UInt8], data: Data }
        try expectUnchanged(Both(bytes: .init(repeating: 1, count: 900_000), data: Data(repeating: 200, count: 90_000)))
    }

    @Test func theShapeIsTheDocumentedOneAndDoesNotGrowWithAnArray() throws {
        struct Point: Codable { let x: Int, y: Int? }
        let points = try EncodedValue([Point(x: 1, y: nil), Point(x: 2, y: 3), Point(x: 4, y: nil)])
        #expect(Hex.encode(points.values) == "cac202c0c304c106c208c0")
        #expect(Hex.encode(points.shape) == "0a0912781c7932330235")
        let rows = (0..<1_000).map { row in (0..<row % 4).map { Point(x: $0, y: (row + $0) % 3 == 0 ? nil : row) } }
        #expect(try EncodedValue(rows).shape.count < 24)
    }

    @Test func theSenderRefusesWhatWouldBeLost() throws {
        struct Twice: Codable {
            var first: Int = 1, second: Int = 2

            func encode(to encoder: any Encoder) throws {
                var container = encoder.container(keyedBy: CodingKeys.self)
                for number in [first, second] { try container.encode(number, forKey: .first) }
                try container.encode(second, forKey: .second)
            }
        }
        func nested(_ depth: Int) -> Untagged { (1..<depth).reduce(.flag(true)) { inner, _ in .list([inner]) } }
        func reason(_ value: some Encodable) -> String {
            do { return "accepted \(try EncodedValue(value).byteCount) bytes" } catch { return error.description }
        }
        try expectUnchanged(nested(MessageCoding.maxDepth))
        #expect(reason(nested(MessageCoding.maxDepth + 1)).contains("nested too deeply"))
        #expect(reason(nested(500)).contains("nested too deeply"))
        #expect(reason([Bool](repeating: true, count: MessageCoding.maxValues)).contains("more than 262144 values"))
        #expect(reason(Set([Double.nan])).contains("NaN") && reason([[Float.nan]: 1]).contains("NaN"))
        #expect(reason(Twice()).contains("the same key"))
        let longKey = Untagged.object([String(repeating: "k", count: 100_000): .null])
        #expect(reason([Untagged](repeating: longKey, count: 100)).contains("shorten them"))
    }

    @Test(arguments: [
        ("01", "0f"), ("01", "30"), ("01", "31"), ("01", "0101"), ("0101", "01"), ("01", "0a"), ("01", "1161"),
        ("c101", "0a"), ("c101", "0901"), ("c101", "091181ff"), ("c20101", "0b0132"), ("c101", "0d01"),
        ("c3010101", "0a013284ffffffff"), ("c100", "07"), ("c181", "07"), ("c28101", "07"),
    ])
    func invalidShapesAreRefused(values: String, shape: String) throws {
        struct Anything: Decodable { init(from decoder: any Decoder) {} }
        let encoded = EncodedValue(values: try #require([UInt8](hex: values)), shape: try #require([UInt8](hex: shape)))
        #expect(throws: MessageError.self) { try encoded.decode(as: Anything.self) }
    }

    @Test func ignoringErrorsDoesNotLiftTheLimits() throws {
        struct Lossy: Decodable {
            init(from decoder: any Decoder) throws {
                var list = try decoder.unkeyedContainer()
                while !list.isAtEnd { _ = try? list.decode(Int.self) }
            }
        }
        struct Exponential: Decodable {
            init(from decoder: any Decoder) { for _ in 0..<2 { _ = try? [Self](from: decoder) } }
        }
        let text = try EncodedValue(["a"])
        let deep = try EncodedValue((0..<60).reduce(Untagged.null) { inner, _ in .list([inner]) })
        #expect(throws: MessageError.self) { try text.decode(as: Lossy.self) }
        #expect(throws: MessageError.self) { try deep.decode(as: Exponential.self) }
        #expect(throws: MessageError.self) { try MessageCoding.decode(Lossy.self, from: [0xc1, 0x85]) }
    }

    @Test func aTypeThatOnlyEncodesCanBeSent() throws {
        struct Outgoing: Codable {
            let text: String
            init() { text = "a" }
            init(from decoder: any Decoder) throws { throw CancellationError() }
        }
        let encoded = try EncodedValue(Outgoing())
        #expect(try encoded.decode() == Line(text: "a"))
    }
}
