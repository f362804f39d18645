import NIOCore
import NIOPosix
import StarlingSansIO
import Synchronization
import Testing

@testable import StarlingJSONRPC
@testable import StarlingNodeRPC

/// Clients that leave before the response. A test that finds the fault doesn't end by itself.
@Suite("Nothing goes on for a client that has hung up", .timeLimit(.minutes(1)))
struct HangUpTests {
    /// Something that one side says and the other waits for.
    private struct Signal<Value: Sendable>: Sendable {
        private let values: AsyncStream<Value>
        private let continuation: AsyncStream<Value>.Continuation

        init() { (values, continuation) = AsyncStream.makeStream(bufferingPolicy: .bufferingNewest(1)) }

        func give(_ value: Value) { continuation.yield(value) }

        /// Nil if the waiting task is cancelled.
        var next: Value? {
            get async {
                for await value in values { return value }
                return nil
            }
        }
    }

    /// A method that waits for the end of its task, or for a word from the test, and one that counts.
    private struct Methods {
        let started = Signal<Void>()
        let wasCancelled = Signal<Bool>()
        let word = Signal<Void>()

        func all(_ count: @escaping @Sendable () -> Void) -> [RPCMethod] {
            [
                RPCMethod("toy_wait", "") { [started, wasCancelled, word] _ in
                    started.give(())
                    _ = await word.next
                    wasCancelled.give(Task.isCancelled)
                    return true
                },
                RPCMethod("toy_count", "") { _ in
                    count()
                    return true
                },
            ]
        }
    }

    private static func request(_ body: String) -> ByteBuffer {
        ByteBuffer(
            string: "POST / HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\nConnection: close\r\n"
                + "Content-Length: \(body.utf8.count)\r\n\r\n\(body)")
    }

    private static func call(_ method: String) -> String { #"{"jsonrpc":"2.0","id":1,"method":"\#(method)"}"# }

    private static func connect(_ port: Int) async throws -> NIOAsyncChannel<ByteBuffer, ByteBuffer> {
        try await ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .channelOption(.allowRemoteHalfClosure, value: true)
            .connect(host: "127.0.0.1", port: port) { channel in
                channel.eventLoop.makeCompletedFuture {
                    try NIOAsyncChannel(
                        wrappingChannelSynchronously: channel, configuration: .init(isOutboundHalfClosureEnabled: true))
                }
            }
    }

    @Test func aBatchEnds() async throws {
        let methods = Methods()
        let count = Mutex(0)
        let all = methods.all { count.withLock { $0 += 1 } }
        try await withServer(try TestNode(), methods: all) { (client) async throws in
            let connection = try await Self.connect(client.http.port)
            let calls = [Self.call("toy_wait")] + Array(repeating: Self.call("toy_count"), count: 100)
            try await connection.channel.writeAndFlush(Self.request("[" + calls.joined(separator: ",") + "]"))
            _ = await methods.started.next
            try await connection.executeThenClose { _, _ in }
            #expect(await methods.wasCancelled.next == true)
        }
        #expect(count.withLock { $0 } == 0)
    }

    /// As `nc -N` does: it has sent all it has to say, and reads.
    @Test func whoOnlyListensIsAnswered() async throws {
        let methods = Methods()
        try await withServer(try TestNode(), methods: methods.all {}) { (client) async throws in
            let connection = try await Self.connect(client.http.port)
            let text = try await connection.executeThenClose { inbound, outbound in
                try await outbound.write(Self.request(Self.call("toy_wait")))
                _ = await methods.started.next
                outbound.finish()
                var text = ""
                for try await bytes in inbound {
                    // The server has noticed that nothing more comes.
                    if text.isEmpty { methods.word.give(()) }
                    text += String(buffer: bytes)
                }
                return text
            }
            #expect(text.hasPrefix("HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 200 OK\r\n"))
            #expect(text.hasSuffix(#""result":true}"#))
        }
    }

    private struct Endless: Scan {
        let started: Signal<Void>
        var heldBytes: Int { 0 }

        mutating func advance(on chain: ChainReader) throws(RPCError) -> Bool {
            started.give(())
            return false
        }
    }

    @Test func aScanEnds() async throws {
        let workers = Workers(WorkLimits())
        let context = RPCContext(node: try TestNode(), workers: workers, now: { .distantFuture }, methods: [])
        let started = Signal<Void>()
        let call = Task { try await context.complete { _ in Endless(started: started) } }
        _ = await started.next
        call.cancel()
        await #expect(throws: RPCError.stopping) { _ = try await call.value }
        // It returns when no thread works any more.
        await workers.stop()
    }
}
