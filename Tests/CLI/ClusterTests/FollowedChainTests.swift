import Foundation
import StarlingEthRuntime
import StarlingTestIO
import StarlingTestVectors
import Testing

@testable import StarlingCluster

#if canImport(FoundationNetworking)
    import FoundationNetworking
#endif

/// A real chain with contracts, from a file to a node, and from there to another one.
@Suite(
    "A chain that others decide, with real processes", .serialized, .timeLimit(.minutes(2)),
    .enabled(if: TestVectors.isPresent, "no vectors"))
struct FollowedChainTests {
    private static let head = "0x44e3809c9a3cda717f00aea3a9da336d149612c8d5657fbc0028176ef8d94d2a"
    private let directory = TemporaryDirectory()
    private var folder: String { directory.path }

    private func path(_ vector: String) throws -> String {
        try #require(TestVectors.root).appendingPathComponent("02-geth-ethtest/" + vector).path
    }

    private func run(_ arguments: [String]) throws -> (status: Int32, output: String) {
        try TestProcess.run([LocalClusterTests.executable] + arguments)
    }

    @Test func fromAFileToAnotherNode() async throws {
        let chain = ["--genesis", try path("genesis.json"), "--datadir", folder + "/first"]
        let imported = try run(["db", "import", try path("chain.rlp")] + chain)
        #expect(imported.status == 0 && imported.output == "600 new blocks\nhead 600 \(Self.head)\n", "\(imported)")
        let verified = try run(["db", "verify"] + chain).output
        #expect(verified.hasPrefix("600 blocks are linked and complete\nthe state of block 600 is intact: "))
        #expect(try run(["db", "export", folder + "/blocks"] + chain).status == 0)
        let exported = try Data(contentsOf: URL(fileURLWithPath: folder + "/blocks"))
        #expect(exported == Data(try TestVectors.data("02-geth-ethtest/chain.rlp")))
        #expect(try run(["db", "export", folder + "/blocks"] + chain).output.contains("exists already"))

        let ports = try FreePorts.find(4)
        func node(_ name: String, _ ports: ArraySlice<UInt16>, _ more: [String]) throws -> NodeProcess {
            try NodeProcess(
                executable: LocalClusterTests.executable,
                arguments: [
                    "node", "--genesis", try path("genesis.json"), "--datadir", folder + "/" + name, "--nodiscover",
                    "--addr", "127.0.0.1", "--port", "\(ports[ports.startIndex])", "--http.port",
                    "\(ports[ports.startIndex + 1])", "--until-stdin-closes",
                ] + more, log: folder + "/\(name).log")
        }
        func log(_ name: String, of process: NodeProcess, until found: (String) -> Bool) async throws -> String {
            while true {
                let text = (try? String(contentsOfFile: folder + "/\(name).log", encoding: .utf8)) ?? ""
                if found(text) { return text }
                try #require(process.termination == nil, "\(text)")
                await Task.yield()
            }
        }
        let first = try node("first", ports[..<2], [])
        defer { first.kill() }
        let text = try await log("first", of: first) { $0.contains("JSON-RPC http") }
        #expect(text.contains("use --checkpoint HASH, or --unsafe-follow"))
        let enode = try #require(text.firstMatch(of: /enode:\/\/\S+/)).output
        let second = try node("second", ports[2...], ["--staticnodes", "\(enode)", "--checkpoint", Self.head])
        defer { second.kill() }
        _ = try await log("second", of: second) { $0.contains("head 600 44e3809c") }

        let url = try #require(URL(string: "http://127.0.0.1:\(ports[3])"))
        let body =
            #"{"jsonrpc":"2.0","id":1,"method":"eth_getBalance","params":["0x\#(String(repeating: "0", count: 40))"]}"#
        var request = URLRequest(url: url)
        (request.httpMethod, request.httpBody) = ("POST", Data(body.utf8))
        request.setValue("application/json", forHTTPHeaderField: "Content-Type")
        let answer = try await URLSession.shared.data(for: request).0
        #expect(String(decoding: answer, as: UTF8.self).contains("the state of block 0, and stores later blocks"))
    }

    /// The state of a chain that isn't executed comes from a file, and is whole and usable.
    @Test func theStateOfTheHeadFromAFile() async throws {
        let chain = ["--genesis", try path("genesis.json"), "--datadir", folder + "/first"]
        let state = ["--state", try path("headstate.json.gz")]
        let blocks = ["db", "import", try path("chain.rlp")]
        let other = ["--state", try path("../02b-execution-apis-chain/headstate.json")]
        let wrong = try run(blocks + other + chain)
        #expect(wrong.status != 0 && wrong.output.contains("isn't the state after block 600"), "\(wrong)")
        let imported = try run(blocks + state + chain)
        #expect(imported.status == 0 && imported.output.contains("state of block 600: "), "\(imported)")
        #expect(try run(["db", "import"] + state + chain).output.contains("already stored"))
        #expect(try run(["db", "verify"] + chain).output.contains("\nthe state of block 600 is intact: "))
        #expect(try run(["db", "checkpoint", folder + "/copy"] + chain).status == 0)
        #expect(try run(["db", "checkpoint", folder + "/copy"] + chain).output.contains("choose a new directory"))
        let copy = ["--genesis", try path("genesis.json"), "--datadir", folder + "/copy"]
        #expect(try run(["db", "prune"] + copy).output.hasPrefix("database size: "))
        let stats = try run(["db", "stats"] + copy).output
        #expect(stats.contains("state        of block 600 \(Self.head)") && stats.contains("\ntrie_nodes "), "\(stats)")

        let ports = try FreePorts.find(2)
        let node = try NodeProcess(
            executable: LocalClusterTests.executable,
            arguments: ["node", "--nodiscover", "--addr", "127.0.0.1", "--port", "\(ports[0])", "--until-stdin-closes"]
                + ["--http.port", "\(ports[1])"] + copy, log: folder + "/node.log")
        defer { node.kill() }
        while try !String(contentsOfFile: folder + "/node.log", encoding: .utf8).contains("JSON-RPC http") {
            try #require(node.termination == nil)
            await Task.yield()
        }
        let url = try #require(URL(string: "http://127.0.0.1:\(ports[1])"))
        let body =
            #"{"jsonrpc":"2.0","id":1,"method":"eth_getBalance","params":["0x\#(String(repeating: "0", count: 40))"]}"#
        var request = URLRequest(url: url)
        (request.httpMethod, request.httpBody) = ("POST", Data(body.utf8))
        request.setValue("application/json", forHTTPHeaderField: "Content-Type")
        let answer = String(decoding: try await URLSession.shared.data(for: request).0, as: UTF8.self)
        #expect(answer.contains(#""result":"0x742c425""#), "\(answer)")
    }
}
