import StarlingTestVectors
import Testing

@testable import StarlingJSONRPC
@testable import StarlingNodeRPC

@Suite("JSON-RPC over WebSocket", .timeLimit(.minutes(1)))
struct WebSocketTests {
    static let chainID = #"{"jsonrpc":"2.0","id":1,"method":"eth_chainId"}"#

    @Test func callsAndBatches() async throws {
        try await withServer(try TestNode()) { (client) async throws in
            try await StreamClient.webSocket(port: client.http.port) { socket in
                #expect(try await socket.call("eth_blockNumber")["result"]?.string == "0x0")
                #expect(try await socket.call("eth_nothing")["error"]?["code"]?.int == -32601)
                try await socket.send("[\(Self.chainID),\(Self.chainID)]")
                #expect(try await socket.next().array?.count == 2)
                try await socket.send("{")
                #expect(try await socket.next()["error"]?["code"]?.int == -32700)
                // A call without an id has no response, so that the next one is of the next call.
                try await socket.send(#"{"jsonrpc":"2.0","method":"eth_chainId"}"#)
                #expect(try await socket.call("web3_clientVersion")["result"]?.string == "starling/test")
            }
        }
    }

    @Test("a short call doesn't wait for a long one")
    func atTheSameTime() async throws {
        let (gate, opener) = AsyncStream.makeStream(of: Void.self)
        let slow = RPCMethod("toy_slow", "") { _ in
            for await _ in gate {}
            return true
        }
        try await withServer(try TestNode(), methods: [slow]) { (client) async throws in
            try await StreamClient.webSocket(port: client.http.port) { socket in
                try await socket.send(#"{"jsonrpc":"2.0","id":"slow","method":"toy_slow"}"#)
                #expect(try await socket.call("eth_chainId")["result"] != nil)
                opener.finish()
                #expect(try await socket.next()["id"]?.string == "slow")
                // All are answered, however many are sent ahead.
                for id in 0..<100 {
                    try await socket.send(#"{"jsonrpc":"2.0","id":\#(id),"method":"eth_chainId"}"#)
                }
                var ids: Set<Int> = []
                while ids.count < 100 { ids.insert(try #require(try await socket.next()["id"]?.int)) }
            }
        }
    }

    @Test("a message in fragments, with a ping between them; empty and large ones")
    func fragments() async throws {
        try await withServer(try TestNode()) { (client) async throws in
            try await StreamClient.webSocket(port: client.http.port) { socket in
                let text = Array(Self.chainID.utf8)
                try await socket.send(.init(opcode: 1, bytes: Array(text[..<10])), isLast: false)
                try await socket.send(.init(opcode: 9, bytes: [1, 2, 3]))
                #expect(try await socket.receive() == .init(opcode: 10, bytes: [1, 2, 3]))
                try await socket.send(.init(opcode: 0, bytes: []), isLast: false)
                try await socket.send(.init(opcode: 0, bytes: Array(text[10...])))
                #expect(try await socket.next()["id"] == .number("1"))
                // Some clients send text as binary messages.
                try await socket.send(.init(opcode: 2, bytes: text + [UInt8](repeating: 32, count: 300_000)))
                #expect(try await socket.next()["id"] == .number("1"))
                let answer = try await socket.call("web3_sha3", "\"0x\(String(repeating: "00", count: 100_000))\"")
                #expect(answer["result"] != nil)
            }
        }
    }

    /// What a client does, and the code with which the connection ends (RFC 6455, section 7.4.1).
    @Test(
        arguments: [
            ([(StreamClient.Frame(opcode: 8, bytes: [0x03, 0xe8, 0x62]), true, true)], 1000),
            ([(.init(opcode: 8, bytes: []), true, true)], nil),
            ([(.text(WebSocketTests.chainID), true, false)], 1002),
            ([(.init(opcode: 0, bytes: [1]), true, true)], 1002),
            ([(.text("{"), false, true), (.text("}"), true, true)], 1002),
            ([(.init(opcode: 3, bytes: []), true, true)], 1002), ([(.init(opcode: 0x41, bytes: []), true, true)], 1002),
            ([(.init(opcode: 9, bytes: .init(repeating: 0, count: 126)), true, true)], 1002),
            ([(.init(opcode: 1, bytes: .init(repeating: 32, count: 1001)), true, true)], 1009),
            (
                [
                    (.init(opcode: 1, bytes: .init(repeating: 32, count: 600)), false, true),
                    (.init(opcode: 0, bytes: .init(repeating: 32, count: 600)), false, true),
                ], 1009
            ),
        ] as [([(StreamClient.Frame, Bool, Bool)], Int?)])
    func endings(_ frames: [(StreamClient.Frame, Bool, Bool)], code: Int?) async throws {
        var options = RPCOptions()
        options.maxBodyBytes = 1000
        try await withServer(try TestNode(), options) { (client) async throws in
            try await StreamClient.webSocket(port: client.http.port) { socket in
                for (frame, isLast, isMasked) in frames {
                    try await socket.send(frame, isLast: isLast, isMasked: isMasked)
                }
                let end = try await socket.receive()
                #expect(end.opcode == 8)
                #expect(end.bytes.count >= 2 ? Int(end.bytes[0]) << 8 | Int(end.bytes[1]) == code : code == nil)
                await #expect(throws: StreamClient.Ended.self) { try await socket.receive() }
            }
        }
    }

    @Test("a handshake is refused like any request, and one of another page")
    func handshakes() async throws {
        var options = RPCOptions()
        options.allowedOrigins = ["https://example.org"]
        func replaced(_ line: String) -> [String] {
            let name = line.prefix { $0 != ":" }
            return StreamClient.handshake.filter { !$0.hasPrefix(name + ":") } + [line]
        }
        let cases: [([String], Int)] = [
            (replaced("Host: example.com"), 403), (replaced("Sec-WebSocket-Version: 8"), 426),
            (replaced("Sec-WebSocket-Key: x"), 400), (replaced("Connection: close"), 400),
            (StreamClient.handshake + ["Origin: https://example.com"], 403),
            (StreamClient.handshake + ["Origin: http://localhost:1"], 403),
            (StreamClient.handshake + ["Origin: null"], 403),
        ]
        try await withServer(try TestNode(), options) { (client) async throws in
            for (lines, status) in cases {
                let request = "GET / HTTP/1.1\r\n" + lines.map { $0 + "\r\n" }.joined() + "\r\n"
                let reply = try await client.http.send(Array(request.utf8))
                #expect(reply.status == status, "\(lines)")
            }
            for origin in ["http://localhost", "https://example.org"] {
                let answer = try await StreamClient.webSocket(port: client.http.port, adding: ["Origin: \(origin)"]) {
                    try await $0.call("eth_chainId")
                }
                #expect(answer["result"] != nil)
            }
        }
    }

    @Test("a server that stops answers what has arrived, and says why it ends")
    func endOfTheServer() async throws {
        let slow = RPCMethod("toy_slow", "") { _ in
            try await Task.sleep(for: .milliseconds(100))
            return true
        }
        let server = RPCServer(node: try TestNode(), port: 0, methods: [slow])
        let port = try await server.start()
        try await StreamClient.webSocket(port: port) { socket in
            _ = try await socket.call("eth_chainId")
            try await socket.send(#"{"jsonrpc":"2.0","id":1,"method":"toy_slow"}"#)
            // It has arrived when a later one is answered.
            _ = try await socket.call("eth_chainId")
            async let stopped: Void = server.stop()
            #expect(try await socket.next()["result"] == .bool(true))
            #expect(try await socket.receive() == .init(opcode: 8, bytes: [0x03, 0xe9] + "the node is stopping".utf8))
            await stopped
        }
    }
}
