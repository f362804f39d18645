import NIOCore
import NIOPosix
import StarlingDevP2P
import StarlingLibC
import Testing

@testable import StarlingRuntime

@Suite("The buffers of a connection's socket")
struct SocketBufferTests {
    @Test func aSocketThatBecomesActiveAfterItsHandlerWasAddedKeepsLittleUnsent() async throws {
        let setup = try ConnectionPair().recipient.setup
        let loop = MultiThreadedEventLoopGroup.singleton.next()
        let server = try await ServerBootstrap(group: loop).bind(host: "127.0.0.1", port: 0).get()
        defer { server.close(promise: nil) }
        let handler = ConnectionHandler(
            id: ConnectionID(rawValue: 1), role: .recipient, on: loop, setup: setup, owner: RecordingOwner())
        let channel = try await ClientBootstrap(group: loop).channelInitializer { $0.pipeline.addHandler(handler) }
            .connect(to: try #require(server.localAddress)).get()
        defer { channel.close(promise: nil) }
        let limit = try await channel.getOption(.tcpOption(.init(rawValue: TCP_NOTSENT_LOWAT))).get()
        #expect(Int(limit) == SendQueue.batchBytes)
    }
}
