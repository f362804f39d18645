import Glibc
import NIOCore
import NIOPosix
import StarlingBlocks
import StarlingDevP2P
import StarlingEthCrypto
import StarlingNAT
import StarlingNodeCore
import StarlingNodeRecord
import StarlingPeerBook
import StarlingPrimitives
import Testing

@testable import StarlingRuntime

@Suite("The cause of a failed dial", .timeLimit(.minutes(1)))
struct DialFailureTests {
    /// Answers each read with the next response, and closes the connection when there is none left.
    private final class ScriptedProxy: ChannelInboundHandler {
        typealias InboundIn = ByteBuffer
        typealias OutboundOut = ByteBuffer

        private var responses: ArraySlice<[UInt8]>

        init(_ responses: [[UInt8]]) { self.responses = responses[...] }

        func channelRead(context: ChannelHandlerContext, data: NIOAny) {
            guard let bytes = responses.popFirst() else { return context.close(promise: nil) }
            context.writeAndFlush(wrapOutboundOut(ByteBuffer(bytes: bytes)), promise: nil)
        }
    }

    @Test(
        arguments: [
            ([[5, 0xff]], "requires a password"), ([[5, 2]], "requires a password"),
            ([Array("HTTP/1.1 400 Bad Request".utf8)], "doesn't speak SOCKS5"), ([], "closes connections"),
            ([[5, 0], [5, 2, 0, 1, 0, 0, 0, 0, 0, 0]], "not allowed by its rules"),
        ] as [([[UInt8]], String)])
    func theProxyIsNamed(responses: [[UInt8]], expected: String) async throws {
        let proxy: any Channel = try await ServerBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .childChannelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    try channel.pipeline.syncOperations.addHandler(ScriptedProxy(responses))
                }
            }.bind(host: "127.0.0.1", port: 0).get()
        let port: UInt16 = UInt16(try #require(proxy.localAddress?.port))
        let service: NodeService = try TestNode.service(0) { $0.proxy = SOCKSProxy(host: "127.0.0.1", port: port) }
        let events: AsyncStream<NodeEvent> = service.events()
        try await service.start()
        let key: PublicKey = DevAccounts.nodeKey(1).publicKey
        try await service.addPeer(.named(EnodeURL(publicKey: key, host: .name("a.example"), tcpPort: 7)))
        let text: String = try await events.first { event in
            if case .capability(_, ReachEvent.cannotConnect(let text)) = event { text } else { nil }
        }
        #expect(text.contains("the proxy at 127.0.0.1:\(port)") && text.contains(expected), "\(text)")
        #expect(try await service.snapshot.sockets.localCauses.joined().contains(expected))
        await service.stop()
        try await proxy.close()
    }

    @Test func aMissingRouteIsALocalCause() {
        let obstacle: Obstacle = .ofDial(IOError(errnoCode: ENETUNREACH, reason: "connect"), to: .v6(0x2a00 << 48, 1))
        #expect(obstacle.scope == .local && obstacle.fact.contains("no IPv6 route"))
        #expect(Obstacle.ofDial(IOError(errnoCode: ECONNREFUSED, reason: "connect"), to: .loopback).scope == .transient)
    }
}
