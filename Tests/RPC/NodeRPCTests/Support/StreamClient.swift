import NIOCore
import NIOPosix
import StarlingTestVectors
import Testing

/// One connection that stays open, over WebSocket or the Unix socket.
///
/// Over WebSocket it writes each frame as it is told, so that a test can break every rule.
final class StreamClient {
    struct Frame: Equatable {
        var opcode: UInt8
        var bytes: [UInt8]

        static func text(_ text: String) -> Frame { Frame(opcode: 1, bytes: Array(text.utf8)) }
    }

    /// The server has closed its side.
    struct Ended: Error {}

    typealias Channel = NIOAsyncChannel<ByteBuffer, ByteBuffer>

    private var inbound: NIOAsyncChannelInboundStream<ByteBuffer>.AsyncIterator
    private let outbound: NIOAsyncChannelOutboundWriter<ByteBuffer>
    private var received: [UInt8] = []
    private let isWebSocket: Bool

    private init(
        _ inbound: NIOAsyncChannelInboundStream<ByteBuffer>, _ outbound: NIOAsyncChannelOutboundWriter<ByteBuffer>,
        isWebSocket: Bool
    ) {
        (self.inbound, self.outbound, self.isWebSocket) = (inbound.makeAsyncIterator(), outbound, isWebSocket)
    }

    // MARK: Connections

    static let handshake = [
        "Host: localhost", "Upgrade: websocket", "Connection: keep-alive, Upgrade", "Sec-WebSocket-Version: 13",
        "Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==",
    ]

    /// Opens a WebSocket, and checks the answer to the sample key of RFC 6455 (section 1.3).
    static func webSocket<Value: Sendable>(
        port: Int, adding lines: [String] = [], _ body: (StreamClient) async throws -> Value
    ) async throws -> Value {
        let channel = try await bootstrap {
            try await $0.connect(host: "127.0.0.1", port: port, channelInitializer: $1)
        }
        return try await channel.executeThenClose { inbound, outbound in
            let client = StreamClient(inbound, outbound, isWebSocket: true)
            let request = "GET / HTTP/1.1\r\n" + (handshake + lines).map { $0 + "\r\n" }.joined() + "\r\n"
            try await client.write(Array(request.utf8))
            let head = String(decoding: try await client.read(through: [13, 10, 13, 10]), as: UTF8.self)
            #expect(head.hasPrefix("HTTP/1.1 101 "))
            #expect(head.lowercased().contains("sec-websocket-accept: s3pplmbitxaq9kygzzhzrbk+xoo="))
            return try await body(client)
        }
    }

    static func socket<Value: Sendable>(
        at path: String, _ body: (StreamClient) async throws -> Value
    ) async throws -> Value {
        let channel = try await bootstrap { try await $0.connect(unixDomainSocketPath: path, channelInitializer: $1) }
        return try await channel.executeThenClose { inbound, outbound in
            try await body(StreamClient(inbound, outbound, isWebSocket: false))
        }
    }

    private static func bootstrap(
        _ connect: (ClientBootstrap, @escaping @Sendable (any NIOCore.Channel) -> EventLoopFuture<Channel>)
            async throws -> Channel
    ) async throws -> Channel {
        try await connect(ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton)) { channel in
            channel.eventLoop.makeCompletedFuture { try Channel(wrappingChannelSynchronously: channel) }
        }
    }

    // MARK: Bytes

    func write(_ bytes: [UInt8]) async throws { try await outbound.write(ByteBuffer(bytes: bytes)) }

    private func readMore() async throws {
        guard let more = try await inbound.next() else { throw Ended() }
        received += more.readableBytesView
    }

    private func take(_ count: Int) async throws -> [UInt8] {
        while received.count < count { try await readMore() }
        defer { received.removeFirst(count) }
        return Array(received[..<count])
    }

    private func read(through end: [UInt8]) async throws -> [UInt8] {
        var offset = 0
        while true {
            while offset + end.count <= received.count {
                if received[offset..<(offset + end.count)].elementsEqual(end) {
                    return try await take(offset + end.count)
                }
                offset += 1
            }
            try await readMore()
        }
    }

    // MARK: Frames

    /// Sends a frame as a client does, masked.
    func send(_ frame: Frame, isLast: Bool = true, isMasked: Bool = true) async throws {
        let (count, mask): (Int, [UInt8]) = (frame.bytes.count, [0x12, 0x34, 0x56, 0x78])
        let masked: UInt8 = isMasked ? 0x80 : 0
        var bytes = [frame.opcode | (isLast ? 0x80 : 0)]
        switch count {
        case ...125: bytes.append(masked | UInt8(count))
        case ...0xffff: bytes += [masked | 126, UInt8(count >> 8), UInt8(count & 0xff)]
        default: bytes += [masked | 127] + (0..<8).map { UInt8(truncatingIfNeeded: count >> (56 - 8 * $0)) }
        }
        if isMasked { bytes += mask }
        bytes += isMasked ? frame.bytes.enumerated().map { $1 ^ mask[$0 % 4] } : frame.bytes
        try await write(bytes)
    }

    func receive() async throws -> Frame {
        let head = try await take(2)
        #expect(head[0] & 0xf0 == 0x80 && head[1] & 0x80 == 0, "a server's frames are whole and not masked")
        var count = Int(head[1])
        if count >= 126 { count = try await take(count == 126 ? 2 : 8).reduce(0) { $0 << 8 | Int($1) } }
        return Frame(opcode: head[0] & 0xf, bytes: try await take(count))
    }

    // MARK: JSON-RPC

    func send(_ text: String) async throws {
        if isWebSocket { try await send(.text(text)) } else { try await write(Array(text.utf8)) }
    }

    /// The next message.
    func next() async throws -> JSONValue {
        guard isWebSocket else { return try JSONValue(parsing: try await read(through: [10])) }
        let frame = try await receive()
        #expect(frame.opcode == 1)
        return try JSONValue(parsing: frame.bytes)
    }

    /// The response to a call. Notifications mustn't come before it.
    func call(_ method: String, _ parameters: String = "") async throws -> JSONValue {
        try await send(#"{"jsonrpc":"2.0","id":7,"method":"\#(method)","params":[\#(parameters)]}"#)
        let response = try await next()
        #expect(response["id"] == .number("7"))
        return response
    }

    /// The id of a new subscription.
    func subscribe(_ parameters: String) async throws -> String {
        let response = try await call("eth_subscribe", parameters)
        return try #require(response["result"]?.string, "\(response)")
    }

    /// The result of the next notification, which must be of this subscription.
    func notification(_ id: String) async throws -> JSONValue {
        let notice = try await next()
        #expect(notice["method"]?.string == "eth_subscription" && notice["id"] == nil)
        #expect(notice["params"]?["subscription"]?.string == id)
        return try #require(notice["params"]?["result"], "\(notice)")
    }
}
