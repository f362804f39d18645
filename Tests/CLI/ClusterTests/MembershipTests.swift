import Foundation
import StarlingEngines
import StarlingFaults
import StarlingLab
import Testing

@testable import StarlingCluster
@testable import StarlingJSONRPC

extension ClusterControlTests {
    /// HTTP serves only `eth`, so the status and the votes must go over IPC.
    @Test(arguments: ["clique", "qbft"])
    func aNewValidatorReplacesTheFirstOne(_ consensus: String) async throws {
        let cluster = try await Running(1) {
            $0.plugins = [Clique.self, QBFT.self]
            $0.consensus = consensus
            $0.nodeOptions = ["--http.api", "eth"]
        }
        let change = MembershipChange(cluster.client, timeout: nil, isInterrupted: { false }, report: { _ in })
        await #expect(throws: ClusterError.self) { try await change.remove(["node1"], skipsVote: true) }
        try await change.add(NodeSettings(isValidator: true))
        await #expect(throws: ClusterError.self) { try await change.remove(["node1"], skipsVote: true) }
        try await change.remove(["node1"], skipsVote: false)
        let roster = try cluster.client.ask(ControlRequest(.status)).names
        #expect(try roster.select("all") == [1] && roster.select("signers") == [1])
        #expect(throws: ClusterError.self) { try cluster.client.ask(ControlRequest(.start, nodes: ["1"])) }

        #expect(NodeBinary.isSupported(LocalClusterTests.executable) { false })
        #expect(!NodeBinary.isSupported("/bin/true") { false })
        var upgrade = NodeSettings()
        upgrade.executable = "/bin/false"
        let error = await #expect(throws: ClusterError.self) { try await change.restart(["node2"], with: upgrade) }
        #expect(try cluster.nodes[1].executable == LocalClusterTests.executable)
        #expect(try cluster.nodes[1].state == .up)
        #expect(error?.description.contains("exit status 1: no message") == true, "not a line of the previous run")
        let link = cluster.folder + "/next"
        symlink(LocalClusterTests.executable, link)
        upgrade.executable = link
        try await change.restart(["node2"], with: upgrade)
        let pid = try #require(try cluster.nodes[1].pid)
        #expect(try FileHandle(forReadingAtPath: "/proc/\(pid)/cmdline")?.readToEnd()?.starts(with: link.utf8) == true)
        try await cluster.goesOn([1])
        let stored = try #require(try ClusterRecord(folder: cluster.folder))
        #expect(stored[node: 0].isRemoved && stored[node: 1].executable == link)

        // The dashboard's proxy must not open the administrative methods of the IPC socket.
        let client = try #require(try cluster.nodes[1].client)
        for (method, isServed) in [("starling_status", true), ("debug_setHead", false)] {
            let response = try await client.forward(Data(#"{"jsonrpc":"2.0","id":1,"method":"\#(method)"}"#.utf8))
            #expect(String(decoding: response, as: UTF8.self).contains("-32601") != isServed)
        }
        #expect(await cluster.end() == nil)
    }

    @Test func withoutItsKeyTheDashboardServesOnlyWhatTheNodeDoes() async throws {
        let cluster = try await Running(1) { $0.nodeOptions = ["--http.api", "eth", "--rpc.readonly"] }
        let manifest = try String(contentsOfFile: cluster.folder + "/manifest.json", encoding: .utf8)
        let page = try #require(manifest.firstMatch(of: /(127\.0\.0\.1:\d+)\S*#key=(\w+)/))
        let origin = "http://\(page.1)"
        let key = "/\(page.2)"
        func serves(_ method: String, _ suffix: String) async throws -> Bool {
            let client = RPCClient(url: try #require(URL(string: origin + "/node/node1" + suffix)))
            return (try? await client.call(method)) != nil
        }
        while try await !serves("eth_chainId", "") { try await Task.sleep(for: .milliseconds(50)) }
        for suffix in ["", "/wrong", key] {
            #expect(try await serves("starling_status", suffix) == (suffix == key))
            let samples = try await HTTPClient(try #require(URL(string: origin + "/samples/node1" + suffix))).get()
            #expect((samples.first == UInt8(ascii: "[")) == (suffix == key))
            let overview = try await HTTPClient(try #require(URL(string: origin + "/cluster" + suffix))).get()
            #expect((overview.first == UInt8(ascii: "{")) == (suffix == key))
        }
        #expect(await cluster.end() == nil)
    }

    @Test func theOverviewOfUnrestrictedNodesNeedsNoKey() async throws {
        let cluster = try await Running(1) { _ in }
        try await cluster.goesOn([0])
        let page = try #require(try cluster.client.ask(ControlRequest(.status)).page?.split(separator: "#").first)
        let overview = try await HTTPClient(try #require(URL(string: page + "cluster"))).get()
        #expect(String(decoding: overview, as: UTF8.self).contains(#""height":"#))
        #expect(await cluster.end() == nil)
    }

    /// The dashboard sends the same requests.
    @Test func theLastCopyOfAKeptChainIsWipedOnlyByForce() async throws {
        let cluster = try await Running(2) { _ in }
        try await cluster.goesOn([0, 1])
        func wipe(_ nodes: String, isForced: Bool? = nil) throws {
            var request = ControlRequest(.add(FaultOrder(.wipe, nodes: [nodes])))
            request.isForced = isForced
            _ = try cluster.client.ask(request)
        }
        #expect(throws: ClusterError.self) { try wipe("all") }
        try wipe("1")
        let error = #expect(throws: ClusterError.self) { try wipe("2") }
        #expect(error?.description.contains("add --force") == true)
        #expect(FileManager.default.fileExists(atPath: cluster.folder + "/node2/chain"))
        try wipe("2", isForced: true)
        #expect(await cluster.end() == nil)
    }

    @Test func theOnlyCopyOfAFinalizedBlockIsNotRemoved() async throws {
        let cluster = try await Running(3) {
            $0.plugins = [ProofOfStake.self]
            $0.consensus = ProofOfStake.title
        }
        func wait(until isDone: ([ControlReply.Node]) -> Bool) async throws {
            while !isDone(try cluster.nodes) { try await Task.sleep(for: .milliseconds(100)) }
        }
        _ = try cluster.client.ask(ControlRequest(.replace([Disruption("apart", .partition, [[2]])])))
        let common = try cluster.nodes[0].height ?? 0
        try await wait { $0[0].finalized?.number ?? 0 > common + 1 }
        _ = try cluster.client.ask(ControlRequest(.stop, nodes: ["1", "2"]))
        let steps = MembershipSteps(cluster: cluster.client, timeout: 2, isInterrupted: { false }, report: { _ in })
        let top = try steps.highestBlock
        _ = try cluster.client.ask(ControlRequest(.clear(nil)))
        try await wait { $0[2].height ?? 0 > top + 1 }
        let change = MembershipChange(cluster.client, timeout: 2, isInterrupted: { false }, report: { _ in })
        let error = await #expect(throws: ClusterError.self) {
            try await change.remove(["node1", "node2"], skipsVote: false)
        }
        #expect(error?.description.contains("its finalized block") == true)
        #expect(await cluster.end() == nil)
    }
}
