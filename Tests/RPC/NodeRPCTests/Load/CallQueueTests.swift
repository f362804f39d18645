import Foundation
import StarlingPrimitives
import Testing

@testable import StarlingJSONRPC
@testable import StarlingNodeRPC

/// Calls that wait, without threads: names of calls in the order in which they get one.
@Suite("Whose call is next")
struct CallQueueTests {
    private static func client(_ number: UInt8) throws -> IPAddress { try #require(IPAddress("10.0.0.\(number)")) }
    private static func contract(_ number: UInt8) throws -> Address {
        try #require(Address([UInt8](repeating: number, count: 20)))
    }

    /// A queue with names for calls, and the tickets of those that run.
    private struct Counter {
        var queue: CallQueue<String>
        var running: [String: CallQueue<String>.Ticket] = [:]
        private var nextID: UInt64 = 0

        init(threads: Int, maxBytes: Int = 1_000) { queue = CallQueue(threads: threads, maxBytes: maxBytes) }

        mutating func add(_ name: String, from client: UInt8, to contract: UInt8? = nil, bytes: Int = 1) throws {
            nextID += 1
            let contract = try contract.map { try CallQueueTests.contract($0) }
            queue.add(
                .init(id: nextID, client: try CallQueueTests.client(client), contract: contract, bytes: bytes), name)
        }

        /// Starts what may run now.
        mutating func start() -> [String] {
            var names: [String] = []
            while let (ticket, name) = queue.next() {
                running[name] = ticket
                names.append(name)
            }
            return names
        }

        /// - Returns: what runs instead.
        mutating func finish(_ name: String) throws -> [String] {
            let ticket = running.removeValue(forKey: name)
            queue.finished(try #require(ticket))
            return start()
        }
    }

    @Test func clientsTakeTurns() throws {
        var calls = Counter(threads: 1)
        for name in ["a1", "a2", "a3"] { try calls.add(name, from: 1) }
        try calls.add("b1", from: 2)
        try calls.add("c1", from: 3)
        #expect(calls.start() == ["a1"])
        try calls.add("b2", from: 2)
        var order: [String] = []
        for _ in 0..<5 { order += try calls.finish(try #require(calls.running.keys.first)) }
        #expect(order == ["b1", "c1", "a2", "b2", "a3"])
        #expect(try calls.finish("a3") == [])
    }

    @Test("one contract gets half of the threads, one client all but one")
    func slowContracts() throws {
        var calls = Counter(threads: 4)
        for number in 1...4 { try calls.add("slow\(number)", from: 1, to: 1) }
        try calls.add("other1", from: 1, to: 2)
        try calls.add("other2", from: 1, to: 2)
        #expect(calls.start() == ["slow1", "slow2", "other1"])
        try calls.add("stranger", from: 2, to: 1)
        #expect(calls.start() == ["stranger"])
        #expect(try calls.finish("slow1") == ["slow3"])
        #expect(try calls.finish("other1") == ["other2"])
    }

    @Test func aSingleThreadTakesAnyCall() throws {
        var calls = Counter(threads: 0)
        try calls.add("call", from: 1, to: 1)
        #expect(calls.start() == ["call"])
    }

    @Test("beyond the bound, the client that holds most loses its largest call")
    func bound() throws {
        var calls = Counter(threads: 1, maxBytes: 100)
        try calls.add("running", from: 1, bytes: 500)
        #expect(calls.start() == ["running"])
        #expect(calls.queue.removeExcess() == nil, "what runs doesn't wait")
        try calls.add("small", from: 1, bytes: 10)
        try calls.add("large", from: 2, bytes: 50)
        try calls.add("first", from: 2, bytes: 20)
        try calls.add("second", from: 2, bytes: 20)
        #expect(calls.queue.removeExcess() == nil)
        try calls.add("last", from: 1, bytes: 20)
        #expect(calls.queue.removeExcess()?.job == "large")
        #expect(calls.queue.removeExcess() == nil)
        try calls.add("more", from: 2, bytes: 50)
        #expect(calls.queue.removeExcess()?.job == "more")
        #expect(try calls.finish("running") == ["small"])
    }

    @Test func whoHasHungUpIsPassedOver() throws {
        var calls = Counter(threads: 1)
        try calls.add("a", from: 1)
        #expect(calls.start() == ["a"])
        try calls.add("gone", from: 2)
        calls.queue.remove(.init(id: 2, client: try Self.client(2), contract: nil, bytes: 1))
        try calls.add("b", from: 3)
        #expect(try calls.finish("a") == ["b"])
        #expect(try calls.finish("b") == [])
    }

    @Test func aShortCallPassesItsClientsLongOnes() async throws {
        let threads = CallThreads(WorkLimits().contracts, maxWaitingBytes: 1 << 20)
        let (starts, start) = AsyncStream.makeStream(of: Void.self)
        let release = DispatchGroup()
        release.enter()
        let calls = (0..<2).map { _ in
            Task {
                try await threads.run(for: Caller(), contract: .zero) { isOver in
                    start.yield()
                    while release.wait(timeout: .now() + .milliseconds(1)) == .timedOut {
                        if isOver() { return false }
                    }
                    return true
                }
            }
        }
        for await _ in starts.prefix(2) {}
        #expect(try await threads.run(for: Caller(), contract: .zero) { _ in 7 } == 7)
        release.leave()
        // The incomplete result of the trial doesn't count.
        for call in calls { #expect(try await call.value) }
        await threads.stop()
    }
}
