import StarlingDevP2P
import StarlingNodeCore
import StarlingSansIO
import Testing

@testable import StarlingRuntime

@Suite("Sending bulk data with await", .timeLimit(.minutes(1)))
struct AsyncBackpressureTests {
    /// Reads nothing for a while, and then answers every hundredth message.
    private struct LateReader: Capability {
        static let name = AsyncCapabilityTests.name

        let delay: Duration
        var count = 0

        mutating func peerJoined(_ peer: Peer, _ node: inout CapabilityContext<Self>) {
            node.pause(peer)
            node.deadline = node.now + delay
        }

        mutating func deadlineReached(_ node: inout CapabilityContext<Self>) {
            for peer in node.peers { node.resume(peer) }
        }

        mutating func received(_ message: ToyMessage, from peer: Peer, _ node: inout CapabilityContext<Self>) {
            count += 1
            if count.isMultiple(of: 100) { node.send(ToyMessage(number: count), to: peer) }
        }
    }

    private let toy = AsyncCapability<ToyMessage>(LateReader.name)
    private let message = {
        var random = NodeRandom(seed: 1)
        return ToyMessage(random.bytes(500_000))
    }()

    private func start(_ number: Int, dialing other: NodeService, delay: Duration) async throws -> NodeService {
        let service = try TestNode.service(.init(number))
        try await service.register(LateReader(delay: delay))
        try await service.start()
        try await service.addPeer(TestNode.contact(other))
        return service
    }

    private func nextPeer() async -> Peer? {
        if case .joined(let peer)? = await toy.makeAsyncIterator().next() { peer } else { nil }
    }

    @Test func twiceTheConnectionsLimitArrives() async throws {
        let sender = try TestNode.service(0)
        try await sender.register(toy)
        try await sender.start()
        let receiver = try await start(1, dialing: sender, delay: .milliseconds(500))
        let peer = try #require(await nextPeer())
        for _ in 0..<100 { await toy.send(message, to: peer) }
        let answer = await toy.makeAsyncIterator().next()
        if case .received(let count, _)? = answer {
            #expect(count.number == 100)
        } else {
            Issue.record("\(answer as Any)")
        }
        for service in [sender, receiver] { await service.stop() }
    }

    @Test func aPeerThatReadsNothingDoesNotHoldUpTheReaderOfEvents() async throws {
        let sender = try TestNode.service(0)
        try await sender.register(toy)
        try await sender.start()
        let stalled = try await start(1, dialing: sender, delay: .seconds(3_600))
        let peer = try #require(await nextPeer())
        async let other = start(2, dialing: sender, delay: .zero)
        for _ in 0..<40 { await toy.send(message, to: peer) }
        #expect(await nextPeer() != nil)
        #expect(
            try await sender.snapshot.status.peerCount == 2,
            "the sends have returned before the stalled peer was disconnected")
        for service in [sender, stalled, try await other] { await service.stop() }
    }
}
