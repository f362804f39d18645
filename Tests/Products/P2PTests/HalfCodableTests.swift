import Foundation
import StarlingTesting
import Testing

private protocol SendOnly: Codable {}
private protocol ReceiveOnly: Codable {}

extension SendOnly {
    init(from decoder: any Decoder) throws {
        Issue.record("the sender called \(Self.self).init(from:)")
        throw CancellationError()
    }
}

extension ReceiveOnly {
    func encode(to encoder: any Encoder) { Issue.record("the receiver called \(Self.self).encode(to:)") }
}

@Suite("Types that implement half of Codable")
struct HalfCodableTests {
    private enum Keys: String, CodingKey { case kind, text, number }

    private enum SentUnion: SendOnly {
        case number(Int)

        func encode(to encoder: any Encoder) throws {
            var container = encoder.container(keyedBy: Keys.self)
            try container.encode("number", forKey: .kind)
            if case .number(let number) = self { try container.encode(number, forKey: .number) }
        }
    }

    private enum ReceivedUnion: ReceiveOnly, Equatable {
        case number(Int)

        init(from decoder: any Decoder) throws {
            let container = try decoder.container(keyedBy: Keys.self)
            _ = try container.decode(String.self, forKey: .kind)
            self = .number(try container.decode(Int.self, forKey: .number))
        }
    }

    private struct Sent: P2PRequest, CodableMessage, SendOnly {
        typealias Response = Received
        static let messageName: String = "Half"
        var price: Decimal = 12, link: URL? = URL(string: "a:b"), union: SentUnion = .number(7)
    }

    private struct Received: P2PRequest, CodableMessage, ReceiveOnly, Equatable {
        typealias Response = Sent
        static let messageName: String = "Half"
        var price: Decimal = 12, link: URL? = URL(string: "a:b"), union: ReceivedUnion = .number(7)
    }

    @Test func requestsMessagesAndTopicsUseOneHalf() throws {
        let simulation = Simulation(seed: 1, crypto: .plain)
        var messages = MessageProtocol("app")
        messages.handle(Received.self) { _, _ in Sent() }
        let client = try simulation.add(MessageProtocol("app"))
        let server = try simulation.add(messages)
        let publisher = try simulation.subscribe(client, to: "news", of: Sent.self)
        let subscriber = try simulation.subscribe(server, to: "news", of: Received.self)
        let peer = try simulation.connect(client, to: server)
        #expect(try peer.request(Sent()) == Received())
        try peer.send(Sent())
        #expect(try simulation.receive(Received.self, at: server) == Received())
        try publisher.publish(Sent())
        #expect(try subscriber.receive().value == Received())
    }

    @Test func thePositionalFormUsesOneHalf() throws {
        let encoded = try EncodedValue(Sent())
        try encoded.checkPositional(of: Sent())
        #expect(try EncodedValue(values: encoded.values, shape: []).decode(as: Received.self) == Received())
        #expect(try MessageCoding.encode(Sent()) == encoded.values)
        #expect(try Received(id: 0, payload: encoded.values[...]) == Received())
    }

    @Test func neitherAConversionNorAMissingShapeMakesTheReceiverEncode() throws {
        struct Reversed: ReceiveOnly {
            let number: Double?, kind: String

            init(from decoder: any Decoder) throws {
                let container = try decoder.container(keyedBy: Keys.self)
                number = try? container.decode(Double.self, forKey: .number)
                kind = try container.decode(String.self, forKey: .kind)
            }
        }
        #expect(try EncodedValue(SentUnion.number(7)).decode(as: Reversed.self).number == 7)
        #expect(try EncodedValue(values: [0xc2, 0x80, 0x61], shape: []).decode(as: Reversed.self).kind == "a")
    }
}
