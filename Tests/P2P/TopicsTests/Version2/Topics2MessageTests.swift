import StarlingDevP2P
import StarlingRLP
import StarlingSansIO
import Testing

@testable import StarlingTopics

extension CapabilityMessage {
    var payload: [UInt8] {
        var writer = RLPWriter()
        encode(into: &writer)
        return writer.bytes
    }
}

@Suite("The messages of topics/2")
struct Topics2MessageTests {
    static var messages: [Topics2Message] {
        let ids = [TopicMessageID(7, .max), TopicMessageID(1, 2)]
        let items = ids.map { Topics2Message.Item($0, 300) }
        return [
            .subscribe([.init(number: 0, topic: Topic("a")), .init(number: .max, topic: Topic("b/c"))]),
            .subscribe([]), .unsubscribe(.max, lost: items), .credit(512), .topic(1, .push(maxBytes: 0)),
            .topic(4, .publish([1, 2, 3], isValidated: true)), .topic(0, .publish([], isValidated: false)),
            .topic(9, .have(items)), .topic(0, .want(ids)), .topic(0, .gone([])), .topic(0, .lost(items)),
            .topic(0, .ack(announced: 1, reports: 2)), .topic(0, .part([5], offset: 1, total: 2, isValidated: true)),
        ]
    }

    @Test(arguments: messages.indices)
    func roundTripsAndDamage(_ index: Int) throws {
        let message = Self.messages[index]
        let bytes = message.payload
        let again = try Topics2Message(id: message.id, payload: bytes[...])
        #expect(again.payload == bytes && again.id == message.id)
        for count in bytes.indices {
            #expect(throws: WireError.self) { try Topics2Message(id: message.id, payload: bytes[..<count]) }
        }
        for bit in 0..<bytes.count * 8 {
            var flipped = bytes
            flipped[bit / 8] ^= 1 << UInt8(bit % 8)
            _ = try? Topics2Message(id: message.id, payload: flipped[...])
        }
    }

    @Test func everyMessageIsAmongThem() {
        #expect(Set(Self.messages.map(\.id)) == Set(0..<Topics2Message.reservedIDs))
    }

    @Test func noiseAndUnknownIDs() {
        var random = NodeRandom(seed: 2)
        for length in 0..<300 {
            let noise = random.bytes(length)
            for id in 0..<Topics2Message.reservedIDs { _ = try? Topics2Message(id: id, payload: noise[...]) }
        }
        #expect(throws: WireError.unknownMessageID(11)) { try Topics2Message(id: 11, payload: [0xc0]) }
        #expect(Topics2Capability.descriptors[0].messageCount == 11)
        #expect(Topics2Capability.name.description == "topics/2")
    }

    @Test func countsAreLimited() {
        let ids = [TopicMessageID](repeating: TopicMessageID(1, 1), count: 1_025)
        let items = ids.map { Topics2Message.Item($0, 1) }
        let topics = [Topics2Message.Subscription](repeating: .init(number: 1, topic: Topic("a")), count: 65)
        let rows: [(Topics2Message, Int)] = [
            (.subscribe(topics), 64), (.unsubscribe(1, lost: items), 1_024), (.topic(1, .have(items)), 1_024),
            (.topic(1, .want(ids)), 1_024), (.topic(1, .gone(ids)), 1_024), (.topic(1, .lost(items)), 1_024),
            (.topic(1, .publish([UInt8](repeating: 0, count: 1 << 20 + 1), isValidated: true)), 1 << 20),
        ]
        for (message, limit) in rows {
            #expect(throws: WireError.limitExceeded(limit: limit), "message \(message.id)") {
                try Topics2Message(id: message.id, payload: message.payload[...])
            }
        }
    }

    @Test func namesOfTopicsAreBounded() {
        func payload(_ name: [UInt8]) -> [UInt8] {
            var writer = RLPWriter()
            writer.list { list in
                list.list { subscriptions in
                    subscriptions.list { entry in
                        entry.write(UInt64(1))
                        entry.write(name)
                        for _ in 0..<2 { entry.write(UInt64(0)) }
                    }
                }
            }
            return writer.bytes
        }
        let longest = [UInt8](repeating: 0xff, count: 64)
        #expect((try? Topics2Message(id: 0, payload: payload(longest)[...])) != nil)
        #expect(throws: WireError.limitExceeded(limit: 64)) {
            try Topics2Message(id: 0, payload: payload(longest + [1])[...])
        }
        #expect(throws: WireError.malformed(.invalidValue)) { try Topics2Message(id: 0, payload: payload([])[...]) }
    }
}
