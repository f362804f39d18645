import NIOCore
import NIOPosix

extension PluginTransport {
    /// A full-duplex connection that suspends tasks instead of blocking threads. It has no deadline.
    struct Stream: Sendable {
        fileprivate let channel: any Channel
        fileprivate let inbound: NIOAsyncChannelInboundStream<ByteBuffer>
        fileprivate let outbound: NIOAsyncChannelOutboundWriter<ByteBuffer>
        fileprivate let codec: Codec

        /// Sends a message, with backpressure.
        func send(_ message: Codec.Message) async throws {
            try await outbound.write(ByteBuffer(bytes: Codec.encode(message)))
        }

        /// Sends a last message without waiting, because the plugin may have stopped reading.
        func sendWithoutWaiting(_ message: Codec.Message) {
            channel.writeAndFlush(ByteBuffer(bytes: Codec.encode(message)), promise: nil)
        }

        /// Handles received messages in order until the plugin closes the connection. Call this only once.
        func receive(_ handle: (Codec.Message) async throws -> Void) async throws {
            var codec: Codec = codec
            for try await bytes in inbound {
                codec.append(ArraySlice(bytes.readableBytesView))
                while let message = try codec.next() { try await handle(message) }
            }
        }
    }

    /// Connects, runs `session`, and closes the connection.
    func withStream(_ session: (Stream) async throws -> Void) async throws {
        // A deadline in the past allows a single attempt, which doesn't block. The channel takes over the descriptor.
        let descriptor: Int32 = try PluginSocket.open(path, before: .now)
        let channel: NIOAsyncChannel<ByteBuffer, ByteBuffer> =
            try await ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .withConnectedSocket(descriptor) { channel in
                channel.eventLoop.makeCompletedFuture { try NIOAsyncChannel(wrappingChannelSynchronously: channel) }
            }
        try await channel.executeThenClose { inbound, outbound in
            try await session(Stream(channel: channel.channel, inbound: inbound, outbound: outbound, codec: codec))
        }
    }
}
