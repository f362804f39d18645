import NIOCore
import NIOPosix
import StarlingDevP2P
import StarlingRuntime
import Testing

@Suite(.timeLimit(.minutes(1)))
struct HTTPFetcherTests {
    /// Serves 1 MiB at `/file`, and redirects `/N` to it with a body of N bytes.
    private final class Server: ChannelInboundHandler, Sendable {
        typealias InboundIn = ByteBuffer

        func channelRead(context: ChannelHandlerContext, data: NIOAny) {
            let size = Int(String(buffer: unwrapInboundIn(data)).dropFirst("GET /".count).prefix { $0 != " " })
            let head = size == nil ? "200 OK" : "302 Found\r\nLocation: /file"
            var response = ByteBuffer(string: "HTTP/1.1 \(head)\r\nContent-Length: \(size ?? 1 << 20)\r\n\r\n")
            response.writeRepeatingByte(0, count: size ?? 1 << 20)
            context.channel.writeAndFlush(response, promise: nil)
        }
    }

    @Test func aRedirectsBodyIsLimited() async throws {
        let server = try await ServerBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .childChannelInitializer { $0.pipeline.addHandler(Server()) }.bind(host: "127.0.0.1", port: 0).get()
        defer { server.close(promise: nil) }
        let port = try #require(server.localAddress?.port)
        let fetcher = HTTPFetcher()
        func size(afterRedirectOf bytes: Int) async throws -> Int {
            try await fetcher.get("http://127.0.0.1:\(port)/\(bytes)", maxBytes: 1 << 20).count
        }
        #expect(try await size(afterRedirectOf: 1000) == 1 << 20)
        let error = await #expect(throws: FetchFailure.self) { try await size(afterRedirectOf: 16 << 20) }
        #expect(error?.description.hasPrefix("a redirect has a body") == true)
    }
}
