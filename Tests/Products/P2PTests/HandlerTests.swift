import Foundation
import StarlingTesting
import Synchronization
import Testing

@Suite("Request handlers", .serialized, .timeLimit(.minutes(2)))
struct HandlerTests {
    struct Wait: P2PRequest { typealias Response = NoResponse }

    final class Counts: Sendable {
        let started: Atomic<Int> = Atomic(0)
        let ended: Atomic<Int> = Atomic(0)

        var values: [Int] { [started.load(ordering: .relaxed), ended.load(ordering: .relaxed)] }

        func wait(started: Int, ended: Int) async throws {
            while values != [started, ended] { try await Task.sleep(for: .milliseconds(10)) }
        }
    }

    let counts: Counts = .init()
    let settings: P2PSettings = .init(host: "127.0.0.1") { $0.node.discoveryEnabled = false }

    /// A protocol whose `Wait` handler runs until it is cancelled.
    private func service(isBlocking: Bool) -> MessageProtocol {
        var messages = MessageProtocol.tested
        if isBlocking {
            messages.handle(Wait.self) { _, _ in
                counts.started.add(1, ordering: .relaxed)
                while !Task.isCancelled { Thread.sleep(forTimeInterval: 0.01) }
                counts.ended.add(1, ordering: .relaxed)
            }
        } else {
            messages.handle(Wait.self) { _, _ in
                counts.started.add(1, ordering: .relaxed)
                defer { counts.ended.add(1, ordering: .relaxed) }
                try await Task.sleep(for: .seconds(3600))
            }
        }
        return messages
    }

    private func withClients(
        _ count: Int, of messages: MessageProtocol, _ body: (P2PNode, [RemotePeer]) async throws -> Void
    ) async throws {
        try await P2PNode.run(messages, settings: settings) { server in
            func connect(_ peers: [RemotePeer]) async throws {
                guard peers.count < count else { return try await body(server, peers) }
                try await P2PNode.run("tested", settings: settings) {
                    try await connect(peers + [$0.connect(server.enode)])
                }
            }
            try await connect([])
        }
    }

    private func wait(at peer: RemotePeer, timeout: Duration = .seconds(3600)) -> Task<Void, any Error> {
        Task { try await peer.request(Wait(), timeout: timeout) }
    }

    @Test func blockingHandlersDoNotBlockOtherPeers() async throws {
        let count = min(32, ProcessInfo.processInfo.activeProcessorCount + 4)
        try await withClients(count + 1, of: service(isBlocking: true)) { _, peers in
            for peer in peers.dropFirst() { _ = wait(at: peer) }
            try await counts.wait(started: count, ended: 0)
            let sum = try await peers[0].request(Add(left: 1, right: 2))
            #expect(sum == 3)
        }
    }

    @Test func cancelledRequestsNeverStart() async throws {
        try await withClients(1, of: service(isBlocking: true)) { _, peers in
            let first = wait(at: peers[0])
            try await counts.wait(started: 1, ended: 0)
            for queued in (0..<15).map({ _ in wait(at: peers[0], timeout: .milliseconds(100)) }) {
                _ = await queued.result
            }
            first.cancel()
            let sum = try await peers[0].request(Add(left: 1, right: 2))
            #expect(sum == 3 && counts.values == [1, 1])
        }
    }

    enum Cause: CaseIterable { case cancel, timeout, disconnect, stop }

    @Test(arguments: Cause.allCases, [false, true])
    func cancellationReachesTheHandler(cause: Cause, isBlocking: Bool) async throws {
        try await withClients(1, of: service(isBlocking: isBlocking)) { server, peers in
            let request = wait(at: peers[0], timeout: cause == .timeout ? .milliseconds(200) : .seconds(3600))
            if cause != .timeout { try await counts.wait(started: 1, ended: 0) }
            switch cause {
            case .cancel: request.cancel()
            case .timeout: break
            case .disconnect: await peers[0].disconnect()
            case .stop:
                await server.stop()
                #expect(counts.values == [1, 1])
            }
            await #expect(throws: MessageError.self) { try await request.value }
            try await counts.wait(started: 1, ended: 1)
        }
    }

    @Test func handlersAreLimitedInTotalAndPerPeer() async throws {
        var messages = service(isBlocking: false)
        messages.maxConcurrentHandlers = 5
        messages.maxConcurrentHandlersPerPeer = 3
        try await withClients(2, of: messages) { _, peers in
            for (peer, total) in zip(peers, [3, 5]) {
                for _ in 0..<8 { _ = wait(at: peer) }
                try await counts.wait(started: total, ended: 0)
                await #expect(throws: MessageError.timedOut(.milliseconds(200))) {
                    try await peer.request(Add(left: 1, right: 2), timeout: .milliseconds(200))
                }
                #expect(counts.values == [total, 0])
            }
            await peers[0].disconnect()
            try await counts.wait(started: 6, ended: 3)
        }
    }

    @Test func asyncHandlersRunInTheSimulator() throws {
        actor Total {
            var value: Int = 0
            func add(_ amount: Int) async throws -> Int {
                try await Task.sleep(for: .milliseconds(1))
                value += amount
                return value
            }
        }
        let total = Total()
        var messages = MessageProtocol("tested")
        messages.handle(Add.self) { request, _ in try await total.add(request.left) }
        messages.handle(Wait.self) { _, _ in throw RequestRejection("no") }
        let simulation = Simulation(seed: 1, crypto: .plain)
        let peer = try simulation.connect(simulation.add(messages), to: simulation.add(messages))
        #expect(try [2, 3].map { try peer.request(Add(left: $0, right: 0)) } == [2, 5])
        #expect(throws: MessageError.rejected("no")) { try peer.request(Wait()) }
    }

    @Test func aHigherLimitPerPeerAdmitsMoreRequests() async throws {
        var messages = service(isBlocking: false)
        messages.maxConcurrentHandlersPerPeer = 40
        try await withClients(1, of: messages) { _, peers in
            let waiting = (0..<39).map { _ in wait(at: peers[0]) }
            try await counts.wait(started: 39, ended: 0)
            let sum = try await peers[0].request(Add(left: 1, right: 1))
            #expect(sum == 2)
            for task in waiting { task.cancel() }
        }
    }
}
