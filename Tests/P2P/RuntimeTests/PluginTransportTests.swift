import NIOCore
import StarlingBlocks
import StarlingEthRuntime
import StarlingPlugins
import StarlingTestIO
import Synchronization
import Testing

@Suite("The plugin transport: framing, limits and reconnection", .timeLimit(.minutes(1)))
struct PluginTransportTests {
    private static let sidecar = BlobSidecar(version: 1, blobs: [[1, 2]], commitments: [[3]], proofs: [[4]])

    @Test("a request is retried once if its pooled connection was closed, and never on a new connection")
    func reconnects() async throws {
        let requests = Mutex<[[UInt8]]>([])
        let plugin = try await ScriptedProgram { type, payload in
            let count = requests.withLock { requests in
                requests.append([type] + payload)
                return requests.count
            }
            return [1, 3].contains(count) ? [frame(0x81, [0])] : nil
        }
        let verifier = SocketBlobVerifier(path: plugin.path)
        let exited = BlobVerifierError("the plugin at \(plugin.path) has exited")
        let rounds: [(Result<BlobVerdict, BlobVerifierError>, Int)] = [
            (.success(.valid), 1), (.success(.valid), 3), (.failure(exited), 5), (.failure(exited), 6),
        ]
        for (expected, count) in rounds {
            #expect(Result { () throws(BlobVerifierError) in try verifier.verdict(on: Self.sidecar) } == expected)
            #expect(requests.withLock { $0 } == Array(repeating: [0x01, 1, 1, 1, 2, 3, 4], count: count))
        }
        try await plugin.stop()
    }

    @Test(
        "an invalid response is an error that names the plugin",
        arguments: [
            ([0, 0, 0, 0], "sent a frame of length 0"),
            ([0, 4, 0, 2], "sent a frame of 262146 bytes; at most 262145 are allowed"),
            ([0, 0, 0, 2, 0x81, 9], "sent an unknown response"),
            ([0, 0, 0, 3, 0x8f, 0x6e, 0x6f], "reports: no"),
        ] as [([UInt8], String)])
    func invalidResponse(bytes: [UInt8], text: String) async throws {
        let plugin = try await ScriptedProgram { _, _ in [ByteBuffer(bytes: bytes)] }
        #expect(throws: BlobVerifierError("the plugin at \(plugin.path) \(text)")) {
            try SocketBlobVerifier(path: plugin.path).verdict(on: Self.sidecar)
        }
        try await plugin.stop()
    }

    @Test func missingPlugin() {
        let directory = TemporaryDirectory()
        let path = directory.path("plugin.sock")
        let long = "/tmp/" + String(repeating: "x", count: 200)
        #expect(throws: BlobVerifierError("no plugin is listening at \(path): No such file or directory")) {
            try SocketBlobVerifier(path: path).probe()
        }
        #expect(throws: BlobVerifierError("the path \(long) is too long for a socket")) {
            try SocketBlobVerifier(path: long).probe()
        }
    }

    @Test("an application's probe is one hello frame")
    func applicationProbe() async throws {
        let hello = [1] + Array("names".utf8) + [UInt8](repeating: 0, count: 11 + 8 + 8 + 20)
        let plugin = try await ScriptedProgram { type, payload in
            type == 0x01 && payload == hello ? [frame(0x81, [])] : [frame(0x8f, Array("unknown".utf8))]
        }
        try SocketApplication(name: "names", path: plugin.path).probe()
        #expect { try SocketApplication(name: "other", path: plugin.path).probe() } throws: { error in
            "\(error)".contains("the plugin at \(plugin.path) reports: unknown")
        }
        try await plugin.stop()
    }
}
