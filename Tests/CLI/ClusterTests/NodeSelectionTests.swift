import Foundation
import StarlingFaults
import StarlingTestIO
import Testing

@testable import StarlingCluster
@testable import StarlingLabCommands
@testable import StarlingNodeCommands

extension ClusterControlTests {
    @Test func subcommandsTakeRangesOfNodes() async throws {
        let cluster = try await Running(3) { $0.signers = 1 }
        let directory = cluster.folder
        let paused = try Self.starling("cluster", "pause", "2,3", "--cluster", directory)
        #expect(paused.status == 0 && paused.lines == ["node2: paused", "node3: paused"], "\(paused)")
        for (command, nodes, count) in [("resume", "node2-3", 2), ("stop", "2-3", 2), ("start", "all", 3)] {
            let result = try Self.starling("cluster", command, nodes, "--cluster", directory)
            #expect(result.status == 0 && result.lines.count == count, "\(command): \(result)")
            guard command == "start" else { continue }
            #expect(result.lines.allSatisfy { $0.hasSuffix(": up") || $0.hasSuffix(": syncing") }, "\(result)")
        }
        let logs = try Self.starling("cluster", "logs", "1-2", "--cluster", directory).lines
        #expect(Set(logs.map { $0.prefix(7) }) == ["node1  ", "node2  "])
        #expect(await cluster.end() == nil)
    }
}

@Suite("Node selection and merged logs of a cluster")
struct NodeSelectionTests {
    @Test func otherClientsAreNotControlled() throws {
        var roster = Roster(nodes: 3, signers: 2)
        try roster.add("besu")
        #expect(try ClusterCommand.Nodes.names(["all"], in: roster) == ["node1", "node2", "node3"])
        #expect(try ClusterCommand.Nodes.names(["2", "signers"], in: roster) == ["node1", "node2"])
        #expect(throws: Misstatement.self) { try ClusterCommand.Nodes.names(["1,besu"], in: roster) }
    }

    @Test func logsAreMergedByTimeAndFollowed() throws {
        let temporary = TemporaryDirectory()
        let directory = temporary.path
        func time(_ second: Int) -> String { "2026-01-01T00:00:0\(second).000Z" }
        let json = #"{"message":"b","time":"\#(time(2))"}"#
        let files = [
            "node1.log": "\(time(1)) a\nbacktrace\n\(time(3)) c\n\(time(4)) ha", "node2.log": json + "\n",
            "cluster.json": #"{"nodes":2,"blockTime":1}"#,
        ]
        for (name, text) in files { try text.write(toFile: "\(directory)/\(name)", atomically: false, encoding: .utf8) }

        var (logs, lines) = (MergedLogs(of: ["node1", "node2"], in: directory), [String]())
        logs.read(isFinal: false) { lines.append($0) }
        #expect(lines == ["node1  \(time(1)) a", "node1  backtrace", "node2  \(json)", "node1  \(time(3)) c"])
        let file = try #require(FileHandle(forWritingAtPath: directory + "/node1.log"))
        try file.seekToEnd()
        try file.write(contentsOf: Data("lf\n".utf8))
        logs.read(isFinal: false) { lines.append($0) }
        #expect(lines.dropFirst(4) == ["node1  \(time(4)) half"])

        let stopped = try ClusterControlTests.starling("cluster", "logs", "2", "--follow", "--cluster", directory)
        #expect(stopped.status == 0 && stopped.lines == [json], "\(stopped)")
    }
}
