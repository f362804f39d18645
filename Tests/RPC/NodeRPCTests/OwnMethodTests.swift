import StarlingDevP2P
import StarlingEthCrypto
import StarlingEthRPC
import StarlingJSONRPC
import StarlingNodeRPC
import StarlingPrimitives
import StarlingRuntime
import StarlingSansIO
import StarlingTestVectors
import Testing

/// Counts what it is told, and says so to RPC clients, in metrics and in events.
private struct Tally: Capability {
    typealias Message = NoMessages
    typealias Event = Int

    enum Command: Sendable {
        case add(Int, ReplyTo<Int>)
    }

    static let name = CapabilityName("tally", version: 1)

    var sum = 0

    var namedMetrics: [NamedMetric] { [.gauge("tally_sum", "What was counted.", Double(sum))] }

    mutating func commandReceived(_ command: Command, _ node: inout CapabilityContext<Self>) {
        switch command {
        case .add(let number, let receiver):
            sum += number
            node.emit(sum)
            node.reply(sum, to: receiver)
        }
    }
}

@Suite("A program's own methods and metrics", .timeLimit(.minutes(1)))
struct OwnMethodTests {
    private static func methods(_ service: NodeService) -> [RPCMethod] {
        [
            RPCMethod("tally_add", "Adds a number; the sum.", parameters: ["number"]) { arguments in
                let number = Int(clamping: try arguments.count(0))
                return .quantity(UInt64(try await service.ask(Tally.self) { .add(number, $0) }))
            },
            RPCMethod("tally_reset", "Begins anew.", changesNode: true) { _ in true },
        ]
    }

    @Test func aMethodAsksItsCapability() async throws {
        let service = try RunningNodeTests.service(0, isSealing: false)
        try await service.register(Tally())
        let sums = service.events(of: Tally.self)
        try await service.start()
        var options = RPCOptions()
        options.servesMetrics = true
        try await withServer(try await RunningNode(service), options, methods: Self.methods(service)) {
            (client) async throws in
            #expect(try await client.result("tally_add", "5").string == "0x5")
            #expect(try await client.result("tally_add", #""0x10""#).string == "0x15")
            // What is checked of a built-in method's parameters is checked here.
            #expect(try await client.error("tally_add").message == "missing value for required argument 0")
            #expect(try await client.error("tally_add", "1, 2").code == -32602)
            #expect(try await client.error("tally_add", #""many""#).message == "invalid argument 0: expected a number")
            // What changes the node must be enabled by name.
            let disabled = try await client.error("tally_reset")
            #expect(disabled.code == -32601 && disabled.message.contains("add tally to --http.api"))
            #expect(try await client.result("rpc_modules")["tally"]?.string == "1.0")
            let request = "GET /metrics HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n"
            let metrics = try await client.http.send(Array(request.utf8)).text
            #expect(metrics.contains("# TYPE tally_sum gauge\ntally_sum 21.0\n"))
        }
        var seen: [Int] = []
        await service.stop()
        for await sum in sums { seen.append(sum) }
        #expect(seen == [5, 21])
    }

    @Test func namespacesEnableThem() async throws {
        let service = try RunningNodeTests.service(0, isSealing: false)
        try await service.register(Tally())
        try await service.start()
        let node = try await RunningNode(service)
        var options = RPCOptions()
        options.namespaces = ["tally"]
        try await withServer(node, options, methods: Self.methods(service)) { (client) async throws in
            #expect(try await client.result("tally_reset") == .bool(true))
            #expect(try await client.error("eth_chainId").code == -32601)
        }
        options.namespaces = ["eth"]
        try await withServer(node, options, methods: Self.methods(service)) { (client) async throws in
            #expect(try await client.error("tally_add", "1").code == -32601)
        }
        await service.stop()
    }
}
