import Foundation
import Logging
import StarlingBlocks
import StarlingDevP2P
import StarlingEthCrypto
import StarlingEthNode
import StarlingFiles
import StarlingNodeCore
import StarlingPeerBook
import StarlingPrimitives
import StarlingSansIO
import StarlingStorage
import StarlingSync
import StarlingTestVectors
import Testing

@testable import StarlingJSONRPC
@testable import StarlingMonitoring
@testable import StarlingNodeRPC

@Suite("What operators watch: metrics on a port of their own, calls, Testnet/monitoring")
struct MonitoringTests {
    private static let root = TestVectors.repository

    private func get(_ path: String, _ hosts: [String], at port: Int) async throws -> HTTPReply {
        let lines = ["GET \(path) HTTP/1.1"] + hosts.map { "Host: \($0)" } + ["Connection: close", "", ""]
        return try await HTTPClient(port: port).send(Array(lines.joined(separator: "\r\n").utf8))
    }

    @Test("a port of their own has metrics and health only, for every name of the node")
    func ownPort() async throws {
        let node = try TestNode()
        let server = try await MetricsServer.open(node, host: "127.0.0.1", port: 0, logger: Logger(label: "test"))
        let port = try #require(URL(string: server.url)?.port)
        let rows: [(path: String, hosts: [String], status: Int)] = [
            ("/metrics", ["node1:\(port)"], 200), ("/metrics", ["node1.monitoring.svc.cluster.local"], 200),
            ("/debug/metrics/prometheus", ["localhost"], 200),
            ("/health?min_peers=0&max_head_age=999999999", ["node1"], 200),
            ("/health?min_peers=9", ["node1"], 503), ("/metrics", [], 400), ("/metrics", ["node1", "node2"], 400),
            ("/", ["node1"], 404), ("/page/app.js", ["node1"], 404),
        ]
        for row in rows { #expect(try await get(row.path, row.hosts, at: port).status == row.status, "\(row)") }
        // No method is called here, and no other page of a browser may read.
        #expect(try await HTTPClient(port: port).post(ServerTests.call).status == 404)
        let reply = try await get("/metrics", ["node1"], at: port)
        #expect(reply.text.contains("\nstarling_head_number 0\n"))
        #expect(!reply.headers.keys.contains { $0.hasPrefix("access-control") })
        await server.close()
        await #expect(throws: (any Error).self) { try await get("/metrics", ["node1"], at: port) }
    }

    @Test("calls are counted by method, and unknown methods as one")
    func calls() async throws {
        let node = try TestNode()
        var options = RPCOptions()
        options.servesMetrics = true
        let text = try await withServer(node, options) { (client) async throws in
            for method in ["eth_chainId", "eth_chainId", "eth_getBalance", "made_up1", "made_up2", "admin_addPeer"] {
                _ = try await client.http.post(#"{"jsonrpc":"2.0","id":1,"method":"\#(method)","params":[]}"#)
            }
            return try await get("/metrics", ["localhost"], at: client.http.port).text
        }
        let lines = Set(text.split(separator: "\n").map(String.init))
        for line in [
            "# TYPE starling_rpc_call_seconds histogram", #"starling_rpc_call_seconds_count{method="eth_chainId"} 2"#,
            #"starling_rpc_call_seconds_bucket{method="eth_chainId",le="+Inf"} 2"#,
            #"starling_rpc_call_errors_total{method="eth_chainId"} 0"#,
            #"starling_rpc_call_errors_total{method="eth_getBalance"} 1"#,
            #"starling_rpc_call_seconds_count{method="unknown"} 3"#,
            #"starling_rpc_call_errors_total{method="unknown"} 3"#,
        ] {
            #expect(lines.contains(line), "\(line)")
        }
        #expect(!text.contains("made_up") && !text.contains("forkchoice"))
    }

    @Test(
        "the version is that of the program, whatever the operator calls the node",
        arguments: [
            ("starling/v0.1.0/linux-amd64/swift6", "0.1.0"), ("starling/v2x/v0.1.0/linux-amd64/swift6", "0.1.0"),
            ("starling/validator/v1.2.3/linux", "1.2.3"), ("program", ""),
        ])
    func version(_ clientID: String, _ version: String) throws {
        var profile = try TestNode().profile
        profile.clientID = clientID
        #expect(profile.version == version)
    }

    /// All that a node can have in its metrics.
    private static func families() async throws -> [MetricFamily] {
        let node = try TestNode()
        node.change { state in
            state.node.journal.note(
                .dialing(NodeMethodTests.other.nodeID, Endpoint(ip: .loopback, port: 1), .discovered), at: state.now)
            state.chain.phases = [SyncPhase(kind: .bodies, done: 1, total: 9, rate: 1)]
            state.chain.finalized = state.head
            state.node.credentialExpiry = 1
        }
        node.clients.note("eth_chainId", from: .now, to: .now, isError: false)
        node.clients.noteForkchoice()
        let snapshot = try await node.snapshot()
        let metrics = NodeMetrics(
            profile: node.profile, node: snapshot, chain: try #require(snapshot.chain), clients: node.clients,
            process: .now(), disk: DiskUsage(folder: root.path), now: snapshot.unixTime)
        return metrics.exposition.families
    }

    @Test(
        "the dashboard and the alerts name metrics that nodes have",
        arguments: ["dashboard.json", "starling-alerts.yml"])
    func monitoring(_ file: String) async throws {
        let text = try String(contentsOf: Self.root.appending(path: "Testnet/monitoring/\(file)"), encoding: .utf8)
        let named = Set(text.matches(of: /\b(?:starling|process)_\w+/).map { String($0.output) })
        #expect(named.count > 5)
        // The CLI adds this one. Tests/Interop/tests/permissioning.py checks it, and those of QBFT.
        var names: Set<String> = ["starling_validator_key_fingerprint"]
        for family in try await Self.families() { names.formUnion(family.samples.map { family.name + $0.suffix }) }
        #expect(named.subtracting(names).sorted() == [])
    }
}
