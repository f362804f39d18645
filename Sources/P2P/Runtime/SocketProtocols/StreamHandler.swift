import NIOCore
import StarlingDevP2P
import StarlingPrimitives

/// One TCP connection of a `SocketProtocol`. It runs on the home loop, so the protocol handles each read before the next.
///
/// It is `@unchecked Sendable`: its mutable state is confined to the home loop.
final class StreamHandler: ChannelInboundHandler, @unchecked Sendable {
    typealias InboundIn = ByteBuffer

    private let id: StreamID
    /// Nil once the stream has ended.
    private var owner: SocketDriver?
    private var channel: (any Channel)?
    private var unsentBytes: Int = 0

    init(_ id: StreamID, owner: SocketDriver) { (self.id, self.owner) = (id, owner) }

    /// Writes bytes, which the next `flush` sends.
    func send(_ bytes: [UInt8]) {
        guard let channel else { return }
        unsentBytes += bytes.count
        guard unsentBytes <= SocketEffect.maxUnsentBytes else { return fail() }
        channel.write(channel.allocator.buffer(bytes: bytes)).whenSuccess { [count = bytes.count] in
            self.unsentBytes -= count
            self.owner?.handle(.sent(self.id, bytes: count))
        }
    }

    func flush() { channel?.flush() }

    /// Ends the stream without notifying the protocol.
    func close() {
        owner = nil
        flush()
        channel.take()?.close(promise: nil)
    }

    /// Ends the stream, and notifies the protocol.
    func fail() {
        let notified = owner
        close()
        notified?.streamEnded(id)
    }

    func channelActive(context: ChannelHandlerContext) {
        guard let owner else { return context.close(promise: nil) }
        channel = context.channel
        guard id.isAccepted else { return owner.handle(.connected(id)) }
        guard let remote = context.remoteAddress.flatMap({ Endpoint($0) }), owner.allows(remote.ip) else {
            return fail()
        }
        owner.handle(.accepted(id, from: remote))
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        owner?.handle(.received(id, Array(buffer: unwrapInboundIn(data))))
    }

    func channelInactive(context: ChannelHandlerContext) { fail() }

    func errorCaught(context: ChannelHandlerContext, error: any Error) { fail() }
}
