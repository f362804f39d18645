import Foundation
import StarlingTestIO
import Testing

@testable import StarlingCluster

extension ClusterControlTests {
    @Test func aClusterFromAFileRunsInTheBackgroundUntilDown() throws {
        let directory = TemporaryDirectory()
        let folder = directory.path("cluster")
        let file = folder + ".toml"
        try """
        nodes = 1
        background = true
        datadir = "\(folder)"
        http.port = 0
        node-option = ["--log-format=json"]
        """.write(toFile: file, atomically: true, encoding: .utf8)
        try #require(try TestProcess([LocalClusterTests.executable, "cluster", "--config", file]).wait() == 0)
        let node = try ControlClient(folder: folder).ask(ControlRequest(.status)).nodes[0]
        // A start that fails says so.
        let second = try TestProcess([LocalClusterTests.executable, "cluster", "--config", file])
        #expect(try second.line().contains("already running"))
        #expect(second.wait() == 1)
        #expect(try TestProcess([LocalClusterTests.executable, "cluster", "down", "--config", file]).wait() == 0)
        #expect(kill(try #require(node.pid), 0) != 0)
        #expect(try String(contentsOfFile: folder + "/node1.log", encoding: .utf8).hasPrefix("{"))
        #expect(try String(contentsOfFile: folder + "/cluster.log", encoding: .utf8).contains("Stopping."))
    }
}
