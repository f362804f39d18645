import StarlingBlocks
import StarlingEthNode
import StarlingExecution
import StarlingGenesis
import StarlingJSONRPC
import StarlingKeyValue
import StarlingNodeCore
import StarlingPrimitives
import StarlingSansIO
import StarlingStorage
import StarlingTestVectors
import Testing

@testable import StarlingEngineAPI
@testable import StarlingMonitoring
@testable import StarlingNodeRPC

@Suite("The Engine API as consensus clients use it")
struct ConsensusClientTests {
    @Test(.enabled(if: TestVectors.isPresent, "no vectors"), arguments: [("nimbus", 57), ("consensoor", 34)])
    func recordedTraffic(name: String, payloadCount: Int) async throws {
        let path = "10-engine-traffic/\(name)"
        let genesis = try GenesisFile.parse(try TestVectors.data("\(path)-genesis.json"), file: name).genesis
        try await EngineTests().withEngine(genesis, executor: EVMExecutor()) { client in
            var validCount = 0
            for (index, line) in try TestVectors.lines("\(path).jsonl").enumerated() {
                let record = try JSONReader.read(Array(line.utf8))
                guard let request = record["request"], let recorded = record["response"],
                    let method = request["method"]?.string
                else { throw TestVectorsError.notFound("\(path): the call in line \(index + 1)") }
                let response = try await client.send(String(decoding: request.encoded, as: UTF8.self))
                #expect(response["error"]?["code"] == recorded["error"]?["code"], "line \(index + 1): \(method)")
                // Built payloads depend on the pool, and the other two on the release.
                guard
                    !["engine_getPayload", "engine_getClient", "engine_exchange"].contains(where: {
                        method.hasPrefix($0)
                    })
                else { continue }
                #expect(response["result"] == recorded["result"], "line \(index + 1): \(method)")
                if response["result"]?["status"]?.string == "VALID" { validCount += 1 }
            }
            #expect(validCount == payloadCount)
        }
    }

    @Test func prunedBodiesAreNull() async throws {
        let node = try TestNode()
        let hashes = try (0..<3).map { _ in "\"\(try node.seal().hash)\"" }.joined(separator: ",")
        #expect(try node.chain.dropHistory(below: 3, limit: 100) == 3)
        try await withServer(node, methods: RPCMethod.engine) { (client) async throws in
            for (kind, parameters) in [("Hash", "[\(hashes)]"), ("Range", #""0x1","0x3""#)] {
                for version in 1...2 {
                    let bodies = try await client.result("engine_getPayloadBodiesBy\(kind)V\(version)", parameters)
                    #expect(bodies.array?.map { $0 == .null } == [true, true, false])
                }
            }
        }
    }

    @Test func aWebSocketWithAnOriginNeedsOnlyTheToken() async throws {
        try await EngineTests().withEngine(EngineTests.shanghai, executor: nil) { client in
            let origin = "Origin: http://localhost:5052"
            let lines = ["GET / HTTP/1.1"] + StreamClient.handshake + [origin, "", ""]
            #expect(try await client.http.send(Array(lines.joined(separator: "\r\n").utf8)).status == 401)
            let token = "Authorization: Bearer \(try client.token())"
            let response = try await StreamClient.webSocket(port: client.http.port, adding: [origin, token]) {
                try await $0.call("eth_blockNumber")
            }
            #expect(response["result"]?.string == "0x0")
        }
    }

    @Test(arguments: [2_000, 2_001]) func batchLimit(count: Int) async throws {
        try await EngineTests().withEngine(EngineTests.shanghai, executor: nil) { client in
            let calls = repeatElement(#"{"jsonrpc":"2.0","id":1,"method":"eth_chainId"}"#, count: count)
            let responses = try await client.send("[\(calls.joined(separator: ","))]").array ?? []
            #expect(responses.compactMap { $0["result"]?.string }.count == (count == 2_000 ? count : 0))
        }
    }

    @Test func healthNamesTheNetworkAndWhatIsMissing() throws {
        let node = try TestNode()
        for _ in 0..<3 { try node.seal() }
        node.clients.noteForkchoice()
        let snapshot = node.look { $0.snapshot }
        var chain = try #require(snapshot.chain)
        func check() -> HealthCheck { HealthCheck(snapshot, chain, of: node, now: node.look { $0.now }) }
        var health = check()
        #expect(health.reasons.isEmpty && health.forkchoiceAge != nil)
        health.forkchoiceAge = .seconds(60)
        #expect(health.reasons.first?.hasPrefix("no consensus client has set the head for 60 s") == true)
        var profile = node.profile
        profile.networkName = "sepolia"
        #expect(health.json(profile)["network"]?.string == "sepolia")
        chain.isExecuting = true
        #expect(check().reasons == ["the node has no state yet, so it can't execute blocks or calls"])
        let page = StatusPage(
            of: node, node: snapshot, chain: chain, authority: "", methods: [], servesMetrics: false,
            now: snapshot.unixTime)
        #expect(page.html.contains("The node has no state yet"))
        chain.stateBlock = 1
        #expect(check().reasons == ["the state is at block 1, 2 blocks behind the head"])
        chain.stateBlock = 2
        #expect(check().reasons.isEmpty)
    }
}
