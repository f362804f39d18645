import Foundation
import StarlingP2P
import Testing

@Suite("Values without their shape")
struct PositionalCodingTests {
    private typealias Transfer = CodingSamples.Transfer

    struct Attachment: Codable, Equatable {
        var data: [Data] = [Data([0, 1, 0x7f, 0x80, 0xff]), Data()]
        var date: Date = .init(timeIntervalSinceReferenceDate: 1.5)
        var price: Decimal = 12
        var delay: Duration = .seconds(3)
        var owners: [Address] = [.zero]
        var counts: [[UInt16]] = [[300], []]
    }

    /// The bytes come from the encoder of release e54630df.
    private func expectReleased<Value: Codable & Equatable>(_ value: Value, _ hex: String...) throws {
        let bytes = try #require([UInt8](hex: hex.joined()))
        #expect(try EncodedValue(value).values == bytes)
        #expect(try MessageCoding.encode(value) == bytes)
        #expect(try EncodedValue(values: bytes, shape: []).decode(as: Value.self) == value)
    }

    @Test func valuesAreTheReleasedBytes() throws {
        try expectReleased(
            MessageCodingTests.Everything(),
            "f89ac0c78668c3a96c6c6fc1c0c105c3820102c3c101c001d488ffffffffffffffff018088fffffffffffffffee290ffffffffff",
            "ffffffffffffffffffffff90fffffffffffffffffffffffffffffffe88ffffffffffffffff843f0000008200c8c6c0c1c0c2c180",
            "e4c785706f696e74c0db86696e73696465d3d286636972636c65ca884000000000000000c083726564c6c26102c26204c3020406")
        try expectReleased(
            Attachment(),
            "f851c9c780017f818081ffc0883ff8000000000000d680018001886d616e7469737361c80c80808080808080ca808829a2241af6",
            "2c0000d5940000000000000000000000000000000000000000c5c382012cc0")
    }

    @Test func dataIsAListUpToTheLimitOnValues() throws {
        let largest = Data(count: MessageCoding.maxValues - 1)
        #expect(RLPReader(try EncodedValue(largest).values).nextIsList == true)
        #expect(RLPReader(try EncodedValue(largest + [0]).values).nextIsList == false)
        var writer = RLPWriter()
        writer.list { $0.writeRaw([UInt8](repeating: 0x80, count: 300_000)) }
        #expect(try MessageCoding.decode(Data.self, from: writer.bytes) == Data(count: 300_000))
    }

    private func isShaped(_ value: some Encodable) throws -> Bool {
        let bytes = try MessageCoding.encode(value)
        return (try? [UInt8](rlp: bytes))?.starts(with: [0x00, 0xff] + Array("shaped".utf8)) ?? false
    }

    @Test func whatPositionsWouldAlterOrLoseKeepsItsShape() throws {
        #expect(try isShaped(Transfer(from: "payer", to: "payee")))
        #expect(try isShaped(CodingSamples.Sparse(low: nil, high: 1)))
        #expect(try isShaped(CodingSamples.Untagged.text("a")))
    }

    @Test func aPropertyThatIsNeverDecodedIsNoAlteration() throws {
        struct Stamped<Value: Codable>: Codable {
            let value: Value

            func encode(to encoder: any Encoder) throws {
                var container = encoder.container(keyedBy: CodingSamples.Key.self)
                try container.encode(value, forKey: .init("value"))
                try container.encode(UUID(), forKey: .init("id"))
            }
        }
        #expect(try !isShaped(Stamped(value: 1)))
        #expect(try isShaped(Stamped(value: Transfer(from: "a", to: "b"))))
    }

    @Test func propertiesWithoutAShapeAreNotSwapped() throws {
        let bytes: [UInt8] = [0xc6, 0xc2, 0x61, 0x62, 0xc2, 0x63, 0x64]
        let transfers = [Transfer(from: "a", to: "b"), Transfer(from: "c", to: "d")]
        #expect(try EncodedValue(transfers).values == bytes)
        #expect(try EncodedValue(values: bytes, shape: []).decode(as: [Transfer].self) == transfers)
    }

    @Test func bytesThatResembleTheShapedFormSurvive() throws {
        let content = try [UInt8](rlp: MessageCoding.encode(Transfer(from: "a", to: "b")))
        #expect(try MessageCoding.decode([UInt8].self, from: MessageCoding.encode(content)) == content)
    }

    @Test func aCapabilityMessageBeyondTheLimitsDoesNotTrap() {
        struct Message: CodableMessage { var numbers: Set<Double> = [.nan] }
        #expect(throws: MessageError.self) { try MessageCoding.encode(Message()) }
        var writer = RLPWriter()
        Message().encode(into: &writer)
        #expect(throws: WireError.self) { try Message(id: 0, payload: writer.bytes[...]) }
    }
}
