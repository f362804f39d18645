import Foundation
import StarlingP2P
import StarlingTestIO
import Testing

@testable import starling_unix_socket

@Suite("Examples/UnixSocket", .timeLimit(.minutes(1)))
struct UnixSocketTests {
    private struct Line: P2PMessage { let text: String }

    @Test(arguments: [("a", "unix"), ("b", "tcp")])
    func nodesPreferTheSocketAndFallBackToTCP(clientDirectory: String, expected: String) async throws {
        let temporary = TemporaryDirectory()
        let root = temporary.path
        for name in ["a", "b"] {
            try FileManager.default.createDirectory(atPath: "\(root)/\(name)", withIntermediateDirectories: true)
        }
        try await P2PNode.run("unix", settings: settings(directory: root + "/a")) { server in
            try await P2PNode.run("unix", settings: settings(directory: "\(root)/\(clientDirectory)")) { client in
                try await client.connect(server.enode).send(Line(text: "hello"))
                #expect(await server.messages(of: Line.self).first { _ in true }?.value.text == "hello")
                for node in [server, client] {
                    #expect(try await Array(node.service.snapshot.sockets.transports.values) == [expected])
                }
            }
        }
        #expect(try FileManager.default.contentsOfDirectory(atPath: root + "/a") == [])
    }

    @Test func aTransportThatCannotStartIsNamed() async {
        let error = await #expect(throws: StartError.self) {
            try await P2PNode.start("unix", settings: settings(directory: "/no/such/directory"))
        }
        #expect(error?.description.hasPrefix("the unix transport can't start: ") == true)
    }
}
