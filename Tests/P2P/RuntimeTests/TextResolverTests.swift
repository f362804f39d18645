import Logging
import NIOCore
import NIOPosix
import StarlingPrimitives
import Testing

@testable import StarlingRuntime

@Suite("TXT lookups", .timeLimit(.minutes(1)))
struct TextResolverTests {
    /// There are as many lookups as threads. Each must close its connection, and leave its thread to the next lookup.
    @Test func aLookupEndsIfTheServerIsSilentOverTCP() async throws {
        let loop = MultiThreadedEventLoopGroup.singleton.next()
        let (closed, continuation) = AsyncStream.makeStream(of: Void.self)
        let silent = try await ServerBootstrap(group: loop)
            .childChannelInitializer { channel in
                channel.closeFuture.whenComplete { _ in continuation.yield() }
                return loop.makeSucceededVoidFuture()
            }
            .bind(host: "127.0.0.1", port: 0).get()
        let server = try #require(silent.localAddress.flatMap(Endpoint.init))
        let socket = try await DatagramSocket.bind(
            host: "127.0.0.1", port: server.port, on: loop, logger: Logger(label: "test"))
        loop.execute {
            socket.open { queries in
                for query in queries {
                    // An empty response (RFC 1035, section 4.1.1), which is truncated unless the first label is short.
                    var response = query.bytes
                    response[2] |= response[12] == 1 ? 0x84 : 0x86
                    socket.send(response, to: query.from)
                }
            }
        }
        let resolver = try #require(TextResolver.server(server))
        await withTaskGroup(of: [String]?.self) { group in
            for _ in 0..<4 { group.addTask { await resolver.texts("truncated.test") } }
            for await texts in group { #expect(texts == nil) }
        }
        for await _ in closed.prefix(4) {}
        #expect(await resolver.texts("a.test") == [])
        try await silent.close()
        try await loop.flatSubmit { socket.close() }.get()
    }
}
