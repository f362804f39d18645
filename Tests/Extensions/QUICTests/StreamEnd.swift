import NIOCore
import StarlingQUIC
import StarlingRuntime
import Synchronization
import Testing

/// Records what arrives on a stream's channel.
final class StreamEnd: ChannelInboundHandler, Sendable {
    typealias InboundIn = ByteBuffer

    private struct Seen {
        var bytes = ByteBuffer()
        var isInputClosed = false
        var error: QUICError?
        var writability: [Bool] = []
    }

    let stream: TransportStream
    private let seen = Mutex(Seen())

    /// Called on the channel's event loop.
    init(_ stream: TransportStream, reads: Bool = true) {
        self.stream = stream
        #expect(throws: Never.self) {
            try stream.channel.syncOptions?.setOption(.autoRead, value: reads)
            try stream.channel.pipeline.syncOperations.addHandler(self)
        }
    }

    var channel: any Channel { stream.channel }
    var received: ByteBuffer { seen.withLock { $0.bytes } }
    var receivedCount: Int { seen.withLock { $0.bytes.readableBytes } }
    var isInputClosed: Bool { seen.withLock { $0.isInputClosed } }
    var error: QUICError? { seen.withLock { $0.error } }
    var writability: [Bool] { seen.withLock { $0.writability } }

    func send(_ bytes: ByteBuffer) { channel.writeAndFlush(bytes, promise: nil) }

    func clear() { seen.withLock { $0.bytes.clear() } }

    /// Waits for exactly these bytes, and forgets them.
    func expect(_ bytes: ByteBuffer, sourceLocation: SourceLocation = #_sourceLocation) async throws {
        try await eventually(sourceLocation: sourceLocation) { receivedCount >= bytes.readableBytes }
        let isEqual = received == bytes
        #expect(isEqual, sourceLocation: sourceLocation)
        clear()
    }

    /// Sends bytes both ways at once.
    func exchange(_ count: Int, with other: StreamEnd, sourceLocation: SourceLocation = #_sourceLocation) async throws {
        let (there, back) = (pattern(count), pattern(count + 1))
        send(there)
        other.send(back)
        try await other.expect(there, sourceLocation: sourceLocation)
        try await expect(back, sourceLocation: sourceLocation)
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        let bytes = unwrapInboundIn(data)
        seen.withLock { _ = $0.bytes.writeImmutableBuffer(bytes) }
    }

    func channelWritabilityChanged(context: ChannelHandlerContext) {
        let isWritable = context.channel.isWritable
        seen.withLock { $0.writability.append(isWritable) }
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if event as? ChannelEvent == .inputClosed { seen.withLock { $0.isInputClosed = true } }
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        seen.withLock { $0.error = error as? QUICError }
    }
}
