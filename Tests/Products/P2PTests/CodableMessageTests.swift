import Foundation
import StarlingP2P
import Testing

@Suite("Codable messages of capabilities")
struct CodableMessageTests {
    private enum Message: CodableMessage, Equatable {
        case offer([Hash32])
        case bye(NodeID, reason: String)
    }

    @Test func aMessageComesBackAndAHashIsAByteString() throws {
        let hash = Keccak256.hash([1])
        for message in [Message.offer([hash, .zero]), .bye(NodeID(hash), reason: "done")] {
            var writer = RLPWriter()
            message.encode(into: &writer)
            #expect(writer.bytes.contains([0xa0] + hash.bytes))
            #expect(try Message(id: message.id, payload: writer.bytes[...]) == message)
            #expect(throws: WireError.malformed(.invalidValue)) { try Message(id: 0, payload: writer.bytes.dropLast()) }
        }
    }

    @Test func otherCodersUseHexadecimalText() throws {
        let address = Address(lastBytesOf: Keccak256.hash([1]))
        let json = try JSONEncoder().encode([address])
        #expect(String(decoding: json, as: UTF8.self) == "[\"0x\(address.hex)\"]")
        #expect(try JSONDecoder().decode([Address].self, from: json) == [address])
        #expect(throws: DecodingError.self) { try JSONDecoder().decode([Hash32].self, from: json) }
    }
}
