import NIOCore
import NIOPosix
import StarlingJSONRPC
import StarlingNodeRPC
import Testing

/// What a client sees that keeps its connection, sends requests ahead, or meets the end of the server.
@Suite("One HTTP connection", .timeLimit(.minutes(1)))
struct HTTPConnectionTests {
    static func call(_ method: String) -> String { #"{"jsonrpc":"2.0","id":1,"method":"\#(method)"}"# }

    static func post(_ body: String, _ lines: String..., version: String = "1.1") -> String {
        "POST / HTTP/\(version)\r\nHost: localhost\r\nContent-Type: application/json\r\n"
            + lines.map { $0 + "\r\n" }.joined() + "Content-Length: \(body.utf8.count)\r\n\r\n" + body
    }

    static func get(_ target: String, _ lines: String...) -> String {
        "GET \(target) HTTP/1.1\r\nHost: localhost\r\n" + lines.map { $0 + "\r\n" }.joined() + "\r\n"
    }

    /// All that the server sends on one connection until it closes its side.
    static func answers(_ port: Int, to text: String) async throws -> String {
        let reply = try await HTTPClient(port: port).send(Array(text.utf8))
        return "HTTP/1.1 \(reply.status) \(reply.headers["connection"] ?? "")\r\n" + reply.text
    }

    /// The status codes in what a server has sent.
    static func codes(_ text: String) -> [String] { text.split(separator: "HTTP/1.1 ").map { String($0.prefix(3)) } }

    /// A method that takes a moment. Its result is whether it came to its end.
    static let slow = RPCMethod("toy_slow", "") { _ in
        try? await Task.sleep(for: .milliseconds(50))
        return .bool(!Task.isCancelled)
    }

    @Test("requests that are sent ahead are answered in their order")
    func pipelined() async throws {
        try await withServer(try TestNode(), methods: [Self.slow]) { (client) async throws in
            let requests = [
                Self.post(Self.call("toy_slow")), Self.get("/nothing"), Self.get("/health?x"), Self.get("/"),
                Self.post(Self.call("eth_chainId"), "Connection: close"), Self.post(Self.call("eth_chainId")),
            ]
            let text = try await Self.answers(client.http.port, to: requests.joined())
            #expect(Self.codes(text) == ["200", "404", "400", "200", "200"], "\(text)")
        }
    }

    /// Each of them is refused at its head, without a task.
    @Test func thousandsOfRefusals() async throws {
        try await withServer(try TestNode()) { (client) async throws in
            let requests =
                String(repeating: "GET /x HTTP/1.1\r\n\r\n", count: 4000) + Self.get("/x", "Connection: close")
            let codes = Self.codes(try await Self.answers(client.http.port, to: requests))
            #expect(codes.count == 4001 && codes[3999] == "400" && codes.last == "404")
        }
    }

    @Test("who isn't served hears it before the body, and isn't asked for it")
    func refusedAtItsHead() async throws {
        try await withServer(try TestNode()) { (client) async throws in
            for (line, code) in [
                ("Content-Type: text/plain", "415"), ("Host: other", "400"), ("Content-Type: application/json", "413"),
            ] {
                let request =
                    "POST / HTTP/1.1\r\nHost: localhost\r\n\(line)\r\nConnection: close\r\nExpect: 100-continue\r\n"
                let text = try await Self.answers(client.http.port, to: request + "Content-Length: 9999999\r\n\r\n")
                #expect(Self.codes(text) == [code], "\(text)")
            }
        }
    }

    @Test("a body in chunks is refused at the limit, and the connection goes on after its end")
    func chunksBeyondTheLimit() async throws {
        var options = RPCOptions()
        options.maxBodyBytes = 1000
        try await withServer(try TestNode(), options) { (client) async throws in
            let channel = try await ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton)
                .connect(host: "127.0.0.1", port: client.http.port) { channel in
                    channel.eventLoop.makeCompletedFuture {
                        try NIOAsyncChannel<ByteBuffer, ByteBuffer>(wrappingChannelSynchronously: channel)
                    }
                }
            let text = try await channel.executeThenClose { inbound, outbound in
                let chunk = "200\r\n" + String(repeating: " ", count: 0x200) + "\r\n"
                try await outbound.write(
                    ByteBuffer(
                        string: "POST / HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\n"
                            + "Transfer-Encoding: chunked\r\n\r\n" + chunk + chunk))
                var text = ""
                for try await bytes in inbound {
                    // The response came before the end of the body.
                    if text.isEmpty {
                        let rest = chunk + "0\r\n\r\n" + Self.post(Self.call("eth_chainId"), "Connection: close")
                        try await outbound.write(ByteBuffer(string: rest))
                    }
                    text += String(buffer: bytes)
                }
                return text
            }
            #expect(Self.codes(text) == ["413", "200"] && text.hasSuffix(#""result":"0x343a"}"#), "\(text)")
        }
    }

    @Test("a connection ends as the request says, and the response says so")
    func persistence() async throws {
        let call = Self.call("eth_chainId")
        try await withServer(try TestNode()) { (client) async throws in
            for request in [
                Self.post(call, version: "1.0"), Self.post(call, "Connection: Close"),
                Self.get("/", "Connection: a, close"),
                Self.get("/", "Connection: Upgrade", "Upgrade: h2c"),
            ] {
                let text = try await Self.answers(client.http.port, to: request + Self.get("/"))
                #expect(text.hasPrefix("HTTP/1.1 200 close") && Self.codes(text) == ["200"], "\(request)")
            }
            let old = Self.post(call, "Connection: keep-alive", version: "1.0")
            let text = try await Self.answers(client.http.port, to: old + Self.get("/x", "Connection: close"))
            #expect(text.hasPrefix("HTTP/1.1 200 keep-alive") && Self.codes(text) == ["200", "404"], "\(text)")
        }
    }

    @Test(arguments: ["hello\r\n\r\n", "GET / HTTP/2.0\r\n\r\n", "GET / HTTP/1.1\r\nA : b\r\n\r\n"])
    func whatIsNoRequest(_ text: String) async throws {
        try await withServer(try TestNode()) { (client) async throws in
            #expect(Self.codes(try await Self.answers(client.http.port, to: text)) == ["400"])
            let after = Self.post(Self.call("eth_chainId")) + text + text
            // NIO's decoder reports another version of HTTP twice.
            #expect(Self.codes(try await Self.answers(client.http.port, to: after)).prefix(2) == ["200", "400"])
        }
    }

    /// It has sent a second request, so it seems to wait for a response.
    @Test("who doesn't close after the last response is cut off")
    func theServerClosesFirst() async throws {
        var options = RPCOptions()
        options.responseTimeout = .milliseconds(100)
        try await withServer(try TestNode(), options) { (client) async throws in
            let channel = try await ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton)
                .channelOption(.allowRemoteHalfClosure, value: true)
                .connect(host: "127.0.0.1", port: client.http.port).get()
            try await channel.writeAndFlush(ByteBuffer(string: Self.get("/", "Connection: close") + Self.get("/")))
            // It ends when a write finds the connection closed.
            await #expect(throws: (any Error).self) {
                while true {
                    try await channel.writeAndFlush(ByteBuffer(string: " "))
                    try await Task.sleep(for: .milliseconds(10))
                }
            }
            channel.close(promise: nil)
        }
    }

    // MARK: The end of the server

    /// The response to a call during which the server stops.
    private func answerAtTheEnd(_ wait: Duration) async throws -> HTTPReply {
        let (starts, continuation) = AsyncStream.makeStream(of: Void.self)
        let method = RPCMethod("toy_wait", "") { _ in
            continuation.finish()
            try? await Task.sleep(for: wait)
            return .bool(!Task.isCancelled)
        }
        let server = RPCServer(node: try TestNode(), port: 0, methods: [method])
        let client = HTTPClient(port: try await server.start())
        // It says nothing, and holds nothing up.
        let idle = try await ConnectionLimitTests.open(client.port, sending: "POST")
        async let reply = client.send(Array(Self.post(Self.call("toy_wait")).utf8))
        for await _ in starts {}
        await server.stop()
        await ConnectionLimitTests.end(of: idle)
        return try await reply
    }

    @Test func aRunningCallGetsItsResult() async throws {
        let reply = try await answerAtTheEnd(.milliseconds(20))
        #expect(reply.text.hasSuffix(#""result":true}"#), "\(reply)")
    }

    @Test func aLongCallIsCancelled() async throws {
        let reply = try await answerAtTheEnd(.seconds(3600))
        #expect(reply.text.hasSuffix(#""result":false}"#), "\(reply)")
    }
}
