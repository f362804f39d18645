import Foundation
import Testing

@testable import Cluster

extension ClusterControlTests {
    @Test func aClusterFromAFileRunsInTheBackgroundUntilDown() throws {
        let folder = NSTemporaryDirectory() + "starling-test-\(UUID())"
        let file = folder + ".toml"
        defer { for path in [folder, file] { try? FileManager.default.removeItem(atPath: path) } }
        try """
        nodes = 1
        background = true
        datadir = "\(folder)"
        http.port = 0
        node-option = ["--log-format=json"]
        """.write(toFile: file, atomically: true, encoding: .utf8)
        try #require(try TypedProgram("starling", ["cluster", "--config", file]).status() == 0)
        let node = try ControlClient(folder: folder).ask(ControlRequest(.status)).nodes[0]
        // A start that fails says so.
        let second = try TypedProgram("starling", ["cluster", "--config", file])
        #expect(try second.line().contains("already running"))
        #expect(second.status() == 1)
        #expect(try TypedProgram("starling", ["cluster", "down", "--config", file]).status() == 0)
        #expect(kill(try #require(node.pid), 0) != 0)
        #expect(try String(contentsOfFile: folder + "/node1.log", encoding: .utf8).hasPrefix("{"))
        #expect(try String(contentsOfFile: folder + "/cluster.log", encoding: .utf8).contains("Stopping."))
    }
}
