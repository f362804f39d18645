import Logging
import StarlingP2PService
import StarlingTesting
import Testing
import UnixSignals

/// The code of docs/guides/p2p.md that is in no example.
@Suite("The guide to peer-to-peer applications", .serialized, .timeLimit(.minutes(2)))
struct P2PGuideTests {
    struct Put: P2PRequest {
        typealias Response = NoResponse
        let key, value: String
    }

    actor Database {
        var values: [String: String] = [:]
        func set(_ key: String, to value: String) { values[key] = value }
    }

    struct Upload: P2PMessage { let name: String }

    func upload(_ bytes: [UInt8], to peer: RemotePeer) async throws -> String {
        let stream = try await peer.openStream(Upload(name: "backup.tar"))
        try await stream.write(bytes)
        try await stream.finish()
        var receipt: [UInt8] = []
        for try await chunk in stream { receipt += chunk }
        return String(decoding: receipt, as: UTF8.self)
    }

    func receiveUploads(at node: P2PNode) async {
        for await (header, stream) in node.streams(of: Upload.self) {
            Task {
                var count = 0
                for try await chunk in stream { count += chunk.count }
                try await stream.write("\(header.name): \(count) bytes".utf8)
                try await stream.finish()
            }
        }
    }

    private func withPeer(of messages: MessageProtocol, _ body: (P2PNode, RemotePeer) async throws -> Void) async throws
    {
        let settings = P2PSettings(host: "127.0.0.1")
        try await P2PNode.run(messages, settings: settings) { server in
            try await P2PNode.run("store", settings: settings) { try await body(server, $0.connect(server.enode)) }
        }
    }

    @Test func anAsyncHandlerWithoutAResponseValue() async throws {
        let database = Database()
        var store = MessageProtocol("store")
        store.handle(Put.self) { request, _ in await database.set(request.key, to: request.value) }
        try await withPeer(of: store) { _, peer in
            try await peer.request(Put(key: "a", value: "b"))
            #expect(await database.values == ["a": "b"])
        }
    }

    @Test func uploadsGetTheirReceipts() async throws {
        try await withPeer(of: "store") { server, peer in
            Task { await receiveUploads(at: server) }
            // More streams than can be open at once, and one that exceeds the connection's output limit.
            for count in Array(0..<40) + [30_000_000] {
                let receipt = try await upload(Array(repeating: 1, count: count), to: peer)
                #expect(receipt == "backup.tar: \(count) bytes")
            }
        }
    }

    @Test func aReleasedStreamFailsItsReader() async throws {
        try await withPeer(of: "store") { server, peer in
            Task { try await peer.openStream(Upload(name: "")).write([1]) }
            let stream = try #require(await server.streams(of: Upload.self).next()).stream
            let first = try await stream.read()
            #expect(first == [1])
            await #expect(throws: MessageError.rejected("the stream was released before its end")) {
                try await stream.read()
            }
        }
    }

    func serve(_ messages: MessageProtocol, logger: Logger) async throws {
        let node = try await P2PNode.start(messages, settings: P2PSettings { $0.logger = logger })
        try await ServiceGroup(services: [node], gracefulShutdownSignals: [.sigterm], logger: logger).run()
    }

    @Test func aServiceGroupStopsTheNode() async throws {
        let node = try await P2PNode.start("served", settings: P2PSettings(host: "127.0.0.1"))
        let group = ServiceGroup(services: [node], logger: Logger(label: "test"))
        let running = Task { try await group.run() }
        try await P2PNode.run("served", settings: P2PSettings(host: "127.0.0.1")) {
            _ = try await $0.connect(node.enode)
        }
        await group.triggerGracefulShutdown()
        try await running.value
        await #expect(throws: MessageError.stopped) { try await node.peers }
    }
}
