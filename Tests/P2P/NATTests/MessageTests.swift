import StarlingDevP2P
import StarlingEthCrypto
import StarlingPrimitives
import StarlingRLP
import StarlingSansIO
import Testing

@testable import StarlingNAT

@Suite("The messages of reach/1")
struct MessageTests {
    private static let all: [ReachMessage] = [
        .wait(.anybody), .find(nil), .find(peer(1).id), .reserved(seconds: 1, bytes: 2), .open(peer(1).id),
        .meet(Introduction(key: key(1).publicKey, endpoint: peer(1).endpoint, udpPort: 9, relays: true)),
        .opened(circuit: .max, key(1).publicKey), .data(circuit: 1, [1, 2, 3]), .credit(circuit: 1, 70_000),
        .close(circuit: 1),
    ]

    private func payload(_ message: ReachMessage) -> [UInt8] {
        var writer = RLPWriter()
        message.encode(into: &writer)
        return writer.bytes
    }

    @Test(arguments: all) func roundTrips(message: ReachMessage) throws {
        #expect(try ReachMessage(id: message.id, payload: payload(message)[...]) == message)
    }

    @Test func knownBytes() {
        #expect(payload(.wait(.named)) == [0xc1, 0x01] && payload(.find(nil)) == [0xc0])
        #expect(payload(.data(circuit: 5, [0xaa, 0xbb])) == [0xc4, 0x05, 0x82, 0xaa, 0xbb])
    }

    @Test(arguments: all) func truncatedMessagesAreRejected(message: ReachMessage) {
        let bytes = payload(message)
        for count in bytes.indices {
            #expect(throws: WireError.self) { try ReachMessage(id: message.id, payload: bytes[..<count]) }
        }
    }

    @Test(arguments: 1...5 as ClosedRange<UInt64>) func noOrderOfMessagesExceedsALimit(seed: UInt64) throws {
        var random = NodeRandom(seed: seed)
        let peers = (1...8).map { peer($0) }
        var bench = try Bench(relays: true, peers: peers)
        var circuits: [UInt64] = [0]
        for _ in 0..<2000 {
            let (sender, other) = (peers[Int(random.next() % 8)], peers[Int(random.next() % 8)])
            let circuit = circuits.suffix(20).randomElement(using: &random) ?? 0
            let messages: [ReachMessage] = [
                .wait(.anybody), .find(nil), .open(other.id), .opened(circuit: circuit, other.publicKey),
                .data(circuit: circuit, random.bytes(Int(random.next() % 500))[...]), .close(circuit: circuit),
                .credit(circuit: circuit, [0, 16_384, .max][Int(random.next() % 3)]),
                .meet(Introduction(key: other.publicKey, endpoint: other.endpoint, udpPort: 0, relays: true)),
            ]
            let effects =
                bench.receive(messages[Int(random.next() % 8)], from: sender) + bench.wait(Int(random.next() % 2))
            if let circuit = effects.circuit { circuits.append(circuit) }
            #expect(bench.reach.status.served.circuits <= RelayService.maxCircuits)
        }
        for peer in peers { bench.reach.handle(.left(peer), bench.node, now: bench.now) }
        _ = bench.wait(10)
        #expect(circuits.count > 10 && bench.reach.status.served.circuits == 0 && bench.reach.deadline == nil)
    }

    @Test func dataHasALimit() {
        let long = payload(.data(circuit: 1, ArraySlice(repeating: 1, count: ReachMessage.maxData + 1)))
        #expect(throws: WireError.self) { try ReachMessage(id: 6, payload: long[...]) }
    }
}
