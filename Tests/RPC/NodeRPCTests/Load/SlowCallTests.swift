import Foundation
import StarlingBlocks
import StarlingJSONRPC
import StarlingNodeRPC
import StarlingPrimitives
import StarlingTestVectors
import Testing

/// Calls that take for ever, and others beside them. A test that finds the fault doesn't end by itself.
@Suite("Slow calls hold up nobody else", .timeLimit(.minutes(1)))
struct SlowCallTests {
    private static func call(_ contract: Address) -> String { #"{"to":"\#(contract)"}"# }

    /// Sends calls that don't end before `body` does.
    private static func besideSlowCalls(
        _ count: Int, _ change: (inout RPCOptions) -> Void = { _ in }, _ body: (RPCClient) async throws -> Void
    ) async throws {
        let executor = StuckExecutor()
        var options = RPCOptions()
        options.servesMetrics = true
        change(&options)
        try await withServer(try TestNode(executor: executor), options) { (client) async throws in
            try await withThrowingTaskGroup(of: Void.self) { group in
                defer { executor.release() }
                for index in 0..<count {
                    let method = index % 2 == 0 ? "eth_call" : "eth_estimateGas"
                    group.addTask { _ = try await client.answer(method, call(StuckExecutor.contract)) }
                }
                try await body(client)
            }
        }
    }

    @Test func balancesAreAnswered() async throws {
        try await Self.besideSlowCalls(20) { (client) async throws in
            let account = #""\#(DevAccounts.address(0))""#
            #expect(try await client.result("eth_getBalance", account).string != nil)
            #expect(try await client.result("eth_blockNumber").string == "0x0")
            #expect(try await client.result("eth_getLogs", "{}").array == [])
            for path in ["/metrics", "/health?max_head_age=1e9"] {
                let request = "GET \(path) HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n"
                #expect(try await client.http.send(Array(request.utf8)).status == 200, "\(path)")
            }
        }
    }

    @Test func otherContractsAreAnswered() async throws {
        try await Self.besideSlowCalls(20) { (client) async throws in
            #expect(try await client.result("eth_call", Self.call(DevAccounts.address(1))).string == "0x01")
        }
    }

    @Test("a call has a time, also while it waits for a thread")
    func time() async throws {
        try await Self.besideSlowCalls(8) {
            $0.work.executions.time = .milliseconds(50)
        } _: { (client) async throws in
            for _ in 0..<2 {
                let error = try await client.error("eth_call", Self.call(StuckExecutor.contract))
                #expect(error == RPCError(code: -32002, message: "request timed out"))
            }
        }
    }

    @Test("beyond the bound of waiting calls there is an error")
    func bound() async throws {
        try await Self.besideSlowCalls(0) {
            $0.work.maxWaitingBytes = 5_000
            $0.work.executions.threads = 1
        } _: { (client) async throws in
            // One runs, one waits, and the third is too many.
            let codes = try await withThrowingTaskGroup(of: Int?.self) { group in
                for _ in 0..<3 {
                    group.addTask {
                        try await client.answer("eth_call", Self.call(StuckExecutor.contract))["error"]?["code"]?.int
                    }
                }
                defer { group.cancelAll() }
                return try await group.next()
            }
            #expect(codes == -32005)
        }
    }
}
