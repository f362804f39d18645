import CoreMetrics
import Foundation
import InMemoryTracing
import Logging
import MetricsTestKit
import ServiceLifecycle
import Starling
import StarlingServices
import Testing
import Tracing
import UnixSignals

#if canImport(FoundationNetworking)
    import FoundationNetworking
#endif

/// docs/guides/monitoring.md prints a part of it.
@Suite("A node among the services of a program", .timeLimit(.minutes(1)))
struct ServiceGroupTests {
    /// A node that makes a block each second.
    private static func node() throws -> NodeService {
        let genesis = Genesis.devnet(period: 1)
        var configured = ChainNodeConfiguration(
            key: DevAccounts.nodeKey(0), clientID: "server/v1", genesis: genesis, networkID: 78,
            consensus: try #require(Clique(genesis.config, key: DevAccounts.signerKey(0))),
            executor: TransferExecutor(),
            advertisedIP: .loopback, udpPort: 0, tcpPort: 0)
        configured.node.discoveryEnabled = false
        var configuration = NodeServiceConfiguration(node: configured.node)
        configuration.bindHost = "127.0.0.1"
        return NodeService(configuration: configuration, store: MemoryStore(), hosts: [configured.chain])
    }

    @Test("a group runs it; its metrics and spans reach the program's own receivers")
    func group() async throws {
        let (metrics, tracer, port) = (TestMetrics(), InMemoryTracer(), 0)
        let node = try Self.node()
        try await withMetricsFactory(metrics) {
            try await withTracer(tracer) {
                try await node.start()
                let running = try await RunningNode(node)
                let server = RPCServer(access: running, port: port)
                let group = ServiceGroup(
                    services: [node, server, NodeMetricsExport(running), NodeSpans(running)],
                    gracefulShutdownSignals: [.sigterm, .sigint], logger: Logger(label: "server"))
                let url = server.url(port: try await server.start())
                async let end: Void = group.run()
                var names: Set<String> = []
                while !names.isSuperset(of: ["eth_chainId", "import block"]) || metrics.meters.isEmpty {
                    try await Self.call("eth_chainId", url)
                    try await Task.sleep(for: .milliseconds(100))
                    names = Set(tracer.finishedSpans.map(\.operationName))
                }
                await group.triggerGracefulShutdown()
                try await end
                await #expect(throws: (any Error).self) { try await Self.call("eth_chainId", url) }
            }
        }
        #expect(try metrics.expectMeter("starling_peers", [("direction", "inbound")]).values.last == 0)
        #expect(metrics.counters(label: "starling_blocks_imported_total").count == 1)
        #expect(tracer.activeSpans.isEmpty)
    }

    private static func call(_ method: String, _ url: String) async throws {
        var request = URLRequest(url: try #require(URL(string: url)))
        request.httpMethod = "POST"
        request.httpBody = Data(#"{"jsonrpc":"2.0","id":1,"method":"\#(method)"}"#.utf8)
        request.setValue("application/json", forHTTPHeaderField: "Content-Type")
        _ = try await URLSession.shared.data(for: request)
    }
}
