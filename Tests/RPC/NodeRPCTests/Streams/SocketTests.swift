import Foundation
import StarlingHTTP
import StarlingJSONRPC
import StarlingNodeRPC
import StarlingTestIO
import StarlingTestVectors
import Testing

@Suite("JSON-RPC over a Unix socket", .timeLimit(.minutes(1)))
struct SocketTests {
    /// Runs a server with a socket for the time of `body`.
    static func withSocket(
        _ options: RPCOptions = RPCOptions(), _ body: (_ path: String, _ server: RPCServer) async throws -> Void
    ) async throws {
        let directory = TemporaryDirectory()
        let path = directory.path("node.ipc")
        let server = RPCServer(node: try TestNode(), port: 0, options: options)
        _ = try await server.start()
        do {
            try await server.openSocket(at: path)
            try await body(path, server)
        } catch {
            await server.stop()
            throw error
        }
        await server.stop()
        #expect(!FileManager.default.fileExists(atPath: path))
    }

    @Test func valuesOneAfterAnother() async throws {
        try await Self.withSocket { path, _ in
            #expect(try FileManager.default.attributesOfItem(atPath: path)[.posixPermissions] as? Int == 0o600)
            try await StreamClient.socket(at: path) { socket in
                #expect(try await socket.call("eth_chainId")["result"]?.string != nil)
                // Two in one piece, then one in two pieces.
                let call = WebSocketTests.chainID
                try await socket.send("\(call)[\(call)]\(call.prefix(20))")
                for _ in 0..<2 { #expect(try await socket.next()["error"] == nil) }
                try await socket.send(String(call.dropFirst(20)))
                #expect(try await socket.next()["id"] == .number("1"))
                // Whoever can open the file is the node's user, and may change the node.
                #expect(try await socket.call("admin_removePeer", "\"\"")["error"]?["code"]?.int != -32601)
                // After this nobody knows where the next value begins.
                try await socket.send("nonsense")
                #expect(try await socket.next()["error"]?["code"]?.int == -32700)
                await #expect(throws: StreamClient.Ended.self) { try await socket.next() }
            }
        }
    }

    @Test("a socket that a killed node has left behind is replaced, a living one isn't; a long path is refused")
    func paths() async throws {
        try await Self.withSocket { path, _ in
            let second = RPCServer(node: try TestNode(), port: 0)
            _ = try await second.start()
            let error = await #expect(throws: SocketPathError.self) { try await second.openSocket(at: path) }
            #expect(error?.description == "another process is listening at \(path)")
            let long = NSTemporaryDirectory() + String(repeating: "x", count: 110)
            let refusal = await #expect(throws: SocketPathError.self) { try await second.openSocket(at: long) }
            #expect(refusal?.description.contains("is too long for a socket: it has") == true)

            let stale = path + "2"
            let descriptor = socket(AF_UNIX, Int32(SOCK_STREAM.rawValue), 0)
            var address = sockaddr_un()
            address.sun_family = sa_family_t(AF_UNIX)
            withUnsafeMutableBytes(of: &address.sun_path) { $0.copyBytes(from: stale.utf8) }
            let size = socklen_t(MemoryLayout<sockaddr_un>.size)
            let bound = withUnsafePointer(to: address) { address in
                address.withMemoryRebound(to: sockaddr.self, capacity: 1) { bind(descriptor, $0, size) }
            }
            close(descriptor)
            #expect(bound == 0 && FileManager.default.fileExists(atPath: stale))
            try await second.openSocket(at: stale)
            let answer = try await StreamClient.socket(at: stale) { try await $0.call("eth_chainId") }
            #expect(answer["result"] != nil)
            await second.stop()
            #expect(!FileManager.default.fileExists(atPath: stale))
        }
    }
}
