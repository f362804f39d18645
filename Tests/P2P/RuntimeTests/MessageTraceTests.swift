import NIOCore
import StarlingDevP2P
import StarlingNodeCore
import StarlingPrimitives
import Synchronization
import Testing

@testable import StarlingRuntime

@Suite("Message totals and traces", .timeLimit(.minutes(1)))
struct MessageTraceTests {
    private let kinds: [MessageKind] = ["one", "two"].flatMap { name in
        MessageKind.all(
            of: CapabilityDescriptor(name: CapabilityName(name, version: 1), messageCount: 2, limits: .standard))
    }

    @Test func aCustomCapabilityIsCountedTimedAndTraced() async throws {
        let (first, second) = (try TestNode.service(0), try TestNode.service(1))
        for service in [first, second] {
            try await service.register(Counting(count: 50))
            try await service.start()
        }
        let traces = try #require(await first.traces)
        #expect(!traces.isActive)
        var filter = TraceFilter()
        filter.capabilities = ["counting"]
        let id = try traces.start(filter)
        let events = first.events()
        try await first.addPeer(TestNode.contact(second))
        #expect(try await events.counted() == .complete(50))
        let snapshot = try await first.snapshot
        let totals = try #require(snapshot.sockets.messages.first { $0.kind.capability == Counting.name })
        let metrics = try #require(snapshot.capabilities.first { $0.name == Counting.name }).metrics
        #expect(totals.received == 50 && totals.receivedBytes == metrics.bytesReceived)
        #expect(totals.sent == 50 && totals.sentBytes == metrics.bytesSent && totals.handlingNanoseconds > 0)
        let messages = try traces.read(id).messages
        let sent = try messages.filter(\.isSent).map { (try $0.kind.decode($0.payload) as? ToyMessage)?.number }
        #expect(sent == Array(0..<50) && messages.count == 100)
        #expect(Set(messages.map(\.peer)) == Set(snapshot.peers.map(\.peer.id)))
        #expect(traces.stop(id) && !traces.isActive)
        await first.stop()
        await second.stop()
    }

    @Test func aSlowReaderLosesCountedMessages() throws {
        let traces = MessageTraces(kinds: kinds)
        let id = try traces.start(TraceFilter())
        let payload = [UInt8](repeating: 0, count: 1 << 20)
        for _ in 1...40 { traces.record(.received(payload), at: 0, peer: NodeID()) }
        let batches = try (1...20).map { _ in try traces.read(id) }
        #expect(batches.flatMap(\.messages).count == 16 && batches.map(\.lost).reduce(0, +) == 24)
        #expect(batches[0].hasMore && !batches[15].hasMore)
    }

    @Test func abandonedTracesEnd() throws {
        final class Clock: Sendable { let now = Mutex(NIODeadline.uptimeNanoseconds(0)) }
        let clock = Clock()
        let traces = MessageTraces(kinds: kinds) { clock.now.withLock { $0 } }
        let ids = try (0..<MessageTraces.maxTraces).map { _ in try traces.start(TraceFilter()) }
        #expect(throws: TraceError.tooManyTraces) { try traces.start(TraceFilter()) }
        clock.now.withLock { $0 = $0 + .seconds(31) }
        traces.record(.received([]), at: 0, peer: NodeID())
        #expect(!traces.isActive)
        #expect(throws: TraceError.notFound) { try traces.read(ids[0]) }
    }

    @Test func filtersSelectAndUnknownNamesAreRefused() throws {
        let traces = MessageTraces(kinds: kinds)
        var filter = TraceFilter()
        filter.capabilities = ["two/1"]
        filter.messages = ["0X01"]
        filter.peers = ["0x00"]
        let id = try traces.start(filter)
        for peer in [NodeID(), try #require(NodeID([UInt8](repeating: 1, count: 32)))] {
            for position in kinds.indices { traces.record(.received([UInt8(position)]), at: position, peer: peer) }
        }
        #expect(try traces.read(id).messages.map(\.payload) == [[3]])
        filter.messages = ["Vote"]
        #expect(throws: TraceError.unknownMessage("Vote", known: ["0x00", "0x01"])) { try traces.start(filter) }
        filter.capabilities = ["three"]
        #expect(throws: TraceError.unknownCapability("three", known: ["one", "two"])) { try traces.start(filter) }
    }
}
