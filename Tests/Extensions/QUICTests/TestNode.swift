import Logging
import NIOCore
import NIOPosix
import StarlingEthCrypto
import StarlingNodeRecord
import StarlingPrimitives
import StarlingQUIC
import Synchronization
import Testing

@testable import StarlingRuntime

extension Trait where Self == ConditionTrait {
    static var needsQUIC: Self {
        .enabled(if: QUICTransport.unavailability == nil, Comment(rawValue: QUICTransport.unavailability ?? ""))
    }
}

extension Trait where Self == TimeLimitTrait {
    /// Ends a test that hangs. No test relies on it to tell one timeout from another.
    static var hangLimit: Self { .timeLimit(.minutes(5)) }
}

/// Polls until a condition holds, or `hangLimit` cancels the test.
func eventually(sourceLocation: SourceLocation = #_sourceLocation, _ condition: () -> Bool) async throws {
    while !condition() {
        try #require(!Task.isCancelled, "the condition never held", sourceLocation: sourceLocation)
        try? await Task.sleep(for: .milliseconds(2))
    }
}

/// Bytes in which a lost, repeated or misplaced part shows.
func pattern(_ count: Int) -> ByteBuffer {
    var buffer = ByteBufferAllocator().buffer(capacity: count + 8)
    for index in 0...UInt64(count / 8) { buffer.writeInteger(index &* 0x9e37_79b9_7f4a_7c15) }
    buffer.moveWriterIndex(to: count)
    return buffer
}

/// A system clock that only the test advances.
final class ManualClock: Sendable {
    private let nanoseconds: Mutex<Int64>

    init(at start: Int64) { nanoseconds = Mutex(start) }

    func now() -> Int64 { nanoseconds.withLock { $0 } }

    func advance(by amount: TimeAmount) { nanoseconds.withLock { $0 += amount.nanoseconds } }
}

/// A started transport on loopback, with the part of a node that it needs.
///
/// Its timeouts are beyond `hangLimit`, so only one that a test shortens can end a connection.
final class TestNode: Sendable {
    let transport: QUICTransport
    let loop = MultiThreadedEventLoopGroup.singleton.next()
    private let streams = Mutex<[StreamEnd]>([])
    private let draft = Mutex(NodeRecordDraft())

    init(
        on ip: IPAddress = .loopback, port: UInt16 = 0, dialTimeout: Duration = .seconds(360), secret: Hash32? = nil,
        readsInbound: Bool = true, clock: ManualClock? = nil, limits configure: (inout QUICLimits) -> Void = { _ in }
    ) async throws {
        var limits = QUICLimits()
        limits.readingGrace = .milliseconds(100)
        limits.handshakeTimeout = .minutes(6)
        limits.streamTimeout = .minutes(6)
        limits.idleTimeout = .minutes(6)
        limits.keepAlive = .minutes(6)
        limits.lingerTimeout = .minutes(6)
        configure(&limits)
        transport = QUICTransport(
            port: port, acceptsBrowsers: true, secret: secret, limits: limits, systemTime: clock?.now)
        let context = TransportContext(
            eventLoop: loop, group: loop, bindAddress: ip, dialTimeout: dialTimeout, logger: Logger(label: "test"),
            accept: { stream in self.streams.withLock { $0.append(StreamEnd(stream, reads: readsInbound)) } },
            advertise: { entries in self.draft.withLock { for (key, value) in entries { $0.set(key, rlp: value) } } })
        try await transport.start(context)
    }

    var statistics: QUICStatistics { transport.statistics }
    var accepted: [StreamEnd] { streams.withLock { $0 } }

    /// The contact with the entries that the transport has advertised.
    func contact(at ip: IPAddress = .loopback, _ edit: (inout NodeRecordDraft) -> Void = { _ in }) throws -> NodeContact
    {
        var entries = draft.withLock { $0 }
        edit(&entries)
        let record = try entries.signed(seq: 1, by: PrivateKey([UInt8](repeating: 1, count: 32)))
        return NodeContact(publicKey: record.publicKey, ip: ip, udpPort: 0, tcpPort: 0, record: record)
    }

    func contact(through forwarder: Forwarder) throws -> NodeContact {
        try contact { $0.set("quic", integer: UInt64(forwarder.port)) }
    }

    /// The result is nil if the transport declines the contact.
    func startDial(_ contact: NodeContact) -> EventLoopFuture<StreamEnd?> {
        loop.flatSubmit { self.transport.dial(contact)?.map { StreamEnd($0) } ?? self.loop.makeSucceededFuture(nil) }
    }

    func dial(_ contact: NodeContact) async throws -> StreamEnd { try #require(try await startDial(contact).get()) }

    /// Opens a stream, and returns both ends. Its first byte isn't recorded.
    func connect(to server: TestNode, _ contact: NodeContact? = nil) async throws -> (StreamEnd, StreamEnd) {
        let index = server.accepted.count
        let dialed = try await dial(contact ?? server.contact())
        dialed.send(pattern(1))
        try await eventually { server.accepted.count > index && server.accepted[index].received.readableBytes == 1 }
        server.accepted[index].clear()
        return (dialed, server.accepted[index])
    }
}

/// Runs a test with two nodes, and stops them.
func withNodes(
    _ client: TestNode, _ server: TestNode, _ body: (_ client: TestNode, _ server: TestNode) async throws -> Void
) async throws {
    var failure: (any Error)?
    do { try await body(client, server) } catch { failure = error }
    for node in [client, server] {
        await node.transport.stop()
        #expect(node.statistics.openConnections == 0)
    }
    if let failure { throw failure }
}
