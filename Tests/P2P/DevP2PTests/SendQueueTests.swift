import StarlingSansIO
import Testing

@testable import StarlingDevP2P

@Suite("The order in which a connection sends") struct SendQueueTests {
    private struct Sent: Hashable {
        let capability: Int
        let kind: UploadClass
        let number: Int
    }

    private let hello = Fixture.hello([Fixture.descriptor("one", 1, 1), Fixture.descriptor("two", 1, 1)])

    private func message(_ sent: Sent, bytes: Int) -> OutboundMessage {
        var random = NodeRandom(seed: 1)
        let payload = [UInt8(sent.number)] + random.bytes(bytes)
        return OutboundMessage(capability: sent.capability, id: 0, compressing: payload, uploadClass: sent.kind)
    }

    /// Queues messages while the socket isn't writable, and returns them in the order of their arrival.
    private func order(_ messages: [(capability: Int, kind: UploadClass, bytes: Int)]) -> [Sent] {
        var pair = ConnectionPair(hello, hello)
        pair.settle()
        let sent = messages.enumerated().map { Sent(capability: $1.capability, kind: $1.kind, number: $0) }
        pair.initiator.send(zip(sent, messages).map { message($0, bytes: $1.bytes) }, now: pair.now)
        pair.settle()
        return pair.recipientEvents.messages.map { sent[Int($0.payload[0])] }
    }

    @Test(arguments: UploadClass.allCases, UploadClass.allCases)
    func aVoteOvertakesAnotherCapabilitysBulkData(bulk: UploadClass, vote: UploadClass) {
        let arrived = order(Array(repeating: (0, bulk, 50_000), count: 20) + [(1, vote, 1)])
        #expect(arrived.count == 21 && arrived.first?.number == 20)
    }

    @Test func capabilitiesOfOneClassTakeTurnsAndNoClassStarves() {
        let equal = order(
            Array(repeating: (0, .relay, 20_000), count: 5) + Array(repeating: (1, .relay, 20_000), count: 5))
        #expect(equal.map(\.capability) == [0, 1, 0, 1, 0, 1, 0, 1, 0, 1])
        let unequal = order(Array(repeating: (0, .control, 20_000), count: 40) + [(1, .serving, 20_000)])
        #expect(unequal.firstIndex { $0.capability == 1 } == 16)
    }

    @Test(arguments: 1...20 as ClosedRange<UInt64>) func onlyAHigherClassOvertakesWithinACapability(seed: UInt64) {
        var random = NodeRandom(seed: seed)
        let classes = UploadClass.allCases
        let arrived = order(
            (0..<40).map { _ in
                (Int(random.next() % 2), classes[Int(random.next() % 3)], 1 << Int(random.next() % 16))
            })
        #expect(Set(arrived).count == 40)
        for (index, first) in arrived.enumerated() {
            for later in arrived[index...] where later.capability == first.capability && later.number < first.number {
                #expect(classes.firstIndex(of: first.kind) ?? 0 < classes.firstIndex(of: later.kind) ?? 0)
            }
        }
    }

    @Test func theEndOfAStreamOvertakesNothing() {
        var pair = ConnectionPair(hello, hello)
        pair.settle()
        var end = message(Sent(capability: 0, kind: .control, number: 1), bytes: 1)
        end.endedStreams = [1]
        pair.initiator.send([message(Sent(capability: 0, kind: .relay, number: 0), bytes: 50_000), end], now: pair.now)
        pair.settle()
        #expect(pair.recipientEvents.messages.map { $0.payload[0] } == [0, 1])
    }

    @Test func queuedMessagesPrecedeTheDisconnect() {
        var pair = ConnectionPair(hello, hello)
        pair.settle()
        let sent = (0..<3).map { message(Sent(capability: 0, kind: .serving, number: $0), bytes: 50_000) }
        pair.initiator.send(sent, now: pair.now)
        pair.initiator.disconnect(.quitting, now: pair.now)
        pair.settle()
        #expect(pair.recipientEvents.messages.count == 3 && pair.recipientEvents.closed == .remote(.quitting))
    }
}
