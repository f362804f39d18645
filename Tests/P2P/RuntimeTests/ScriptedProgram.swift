import Foundation
import NIOCore
import NIOPosix
import StarlingTestIO

/// A program that listens on a Unix socket, and answers each frame (docs/specs/plugin-frames.md) as a test wants.
final class ScriptedProgram: Sendable {
    /// What to send after a frame; nil to close the connection.
    typealias Script = @Sendable (_ type: UInt8, _ content: [UInt8]) -> [ByteBuffer]?

    let path: String
    private let directory = TemporaryDirectory()
    private let channel: any Channel

    private final class Answering: ChannelInboundHandler, @unchecked Sendable {
        typealias InboundIn = ByteBuffer

        // Used on the loop of its connection only.
        private var buffer = ByteBuffer()
        private let script: Script

        init(_ script: @escaping Script) { self.script = script }

        func channelRead(context: ChannelHandlerContext, data: NIOAny) {
            buffer.writeImmutableBuffer(unwrapInboundIn(data))
            while let count = buffer.getInteger(at: buffer.readerIndex, as: UInt32.self),
                buffer.readableBytes >= Int(count) + 4
            {
                buffer.moveReaderIndex(forwardBy: 4)
                let frame = buffer.readBytes(length: Int(count)) ?? []
                guard let answers = script(frame[0], Array(frame.dropFirst())) else {
                    return context.close(promise: nil)
                }
                for answer in answers { context.channel.writeAndFlush(answer, promise: nil) }
            }
        }
    }

    init(_ path: String? = nil, _ script: @escaping Script) async throws {
        self.path = path ?? directory.path("plugin.sock")
        channel = try await ServerBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .childChannelInitializer { $0.pipeline.addHandler(Answering(script)) }
            .bind(unixDomainSocketPath: self.path, cleanupExistingSocketFile: true).get()
    }

    /// Stops to listen. A connection ends when the script says so.
    func stop() async throws {
        try await channel.close()
        unlink(path)
    }
}
