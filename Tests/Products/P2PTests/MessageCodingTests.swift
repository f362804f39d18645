import StarlingP2P
import Testing

@Suite("Codable values as RLP")
struct MessageCodingTests {
    indirect enum Shape: Codable, Hashable {
        case point
        case circle(radius: Double, String?)
        case inside(Shape)
    }

    enum Colour: String, Codable { case red }

    struct Everything: Codable, Hashable {
        var missing: Int?
        var text: String? = "héllo"
        var twice: UInt8?? = .some(nil)
        var number: UInt64? = 5
        var blob: [UInt8]? = [1, 2]
        var sparse: [Bool?] = [true, nil]
        var flag = true
        var numbers: [Int] = [.min, -1, 0, .max]
        var wide: [Int128] = [.min, .max]
        var count = UInt.max
        var ratio: Float = 0.5
        var bytes: [UInt8] = [0, 200]
        var lists: [[String]?] = [nil, [], [""]]
        var shapes: [Shape] = [.point, .inside(.circle(radius: 2, nil))]
        var colour = Colour.red
        var table = ["a": 1, "b": 2]
        var set: Set<Int16> = [1, 2, 3]
    }

    @Test func everyKindOfValueSurvives() throws {
        #expect(try MessageCoding.decode(from: MessageCoding.encode(Everything())) == Everything())
    }

    @Test func theEncodingIsTheDocumentedOne() throws {
        struct Vote: Codable {
            let round: UInt64, delta: Int, name: String, hash: [UInt8], note: String?
        }
        let vote = Vote(round: 1024, delta: -2, name: "dog", hash: [0xaa, 0xbb], note: nil)
        #expect(Hex.encode(try MessageCoding.encode(vote)).hasSuffix("cc8204000383646f6782aabbc0"))
        #expect(try MessageCoding.encode(Shape.point) == [0xc7, 0x85] + "point".utf8 + [0xc0])
        #expect(try MessageCoding.encode(Set<UInt8>(1...20)) == [0xd4] + (1...20))
        #expect(try MessageCoding.encode([2: true, 1: false] as [UInt8: Bool]) == [0xc6, 0xc2, 1, 0x80, 0xc2, 2, 1])
    }

    @Test func optionalPropertiesCanBeAppended() throws {
        struct Later: Codable, Equatable { let text: String, language: String? }
        #expect(
            try MessageCoding.decode(from: MessageCoding.encode(Line(text: "a"))) == Later(text: "a", language: nil))
        #expect(
            try MessageCoding.decode(from: MessageCoding.encode(Later(text: "a", language: "en"))) == Line(text: "a"))
    }

    @Test func invalidValuesAreRefused() {
        #expect(throws: MessageError.self) { try MessageCoding.decode(String.self, from: [0x81, 0xff]) }
        #expect(throws: MessageError.self) { try MessageCoding.decode(Int8.self, from: [0x82, 1, 0]) }
        #expect(throws: MessageError.self) { try MessageCoding.decode(Int.self, from: [1, 1]) }
        #expect(throws: MessageError.self) { try MessageCoding.decode(Line.self, from: [0xc0]) }
        #expect(throws: MessageError.self) {
            try MessageCoding.decode([UInt8: Bool].self, from: [0xc6, 0xc2, 1, 1, 0xc2, 1, 1])
        }
    }

    @Test func keysThatAreNotEqualToThemselvesAreRefused() throws {
        let (list, pairs) = (try MessageCoding.encode([Double.nan]), try MessageCoding.encode([[Double.nan, 1]]))
        #expect(throws: MessageError.self) { try MessageCoding.decode(Set<Double>.self, from: list) }
        #expect(throws: MessageError.self) { try MessageCoding.decode([Double: Double].self, from: pairs) }
        #expect(throws: MessageError.self) { try MessageCoding.decode(Set<[Double]>.self, from: pairs) }
    }

    @Test func depthAndCountAreLimited() throws {
        let deep = (0..<100).reduce(Shape.point) { shape, _ in .inside(shape) }
        let error = #expect(throws: MessageError.self) {
            try MessageCoding.decode(Shape.self, from: MessageCoding.encode(deep))
        }
        #expect(error?.description.contains("nested too deeply") == true)
        var writer = RLPWriter()
        writer.list { $0.writeRaw([UInt8](repeating: 0x80, count: MessageCoding.maxValues)) }
        let many = #expect(throws: MessageError.self) { try MessageCoding.decode([String].self, from: writer.bytes) }
        #expect(throws: MessageError.self) { try MessageCoding.decode([[UInt8]].self, from: writer.bytes) }
        #expect(many?.description.contains("\(MessageCoding.maxValues)") == true)
    }

    @Test func damagedInputNeverTraps() throws {
        let valid = try MessageCoding.encode(Everything())
        var random = NodeRandom(seed: 1)
        var refused = 0
        for _ in 0..<500 {
            var bytes = valid
            bytes[Int.random(in: bytes.indices, using: &random)] = .random(in: 0...255, using: &random)
            if (try? MessageCoding.decode(Everything.self, from: bytes)) == nil { refused += 1 }
        }
        #expect(refused > 100)
    }
}
