import Dispatch
import NIOPosix
import StarlingBlocks
import StarlingKeyValue
import StarlingNodeRPC
import StarlingTestVectors
import Synchronization
import Testing

@testable import StarlingJSONRPC

@Suite("The threads that calls run on", .timeLimit(.minutes(1)))
struct ThreadUseTests {
    private static func batch(_ calls: [(method: String, parameters: String)]) -> String {
        let objects = calls.enumerated().map {
            #"{"jsonrpc":"2.0","id":\#($0),"method":"\#($1.method)","params":[\#($1.parameters)]}"#
        }
        return "[" + objects.joined(separator: ",") + "]"
    }

    @Test("a batch that mixes all kinds of calls and errors has the results of the single calls, in order")
    func mixedBatch() async throws {
        let node = try TestNode()
        try node.seal()
        let address = #""\#(DevAccounts.address(0))""#
        let kinds = [
            ("eth_getBalance", address), ("eth_getBalance", address + #","0x0""#),
            ("eth_getBalance", address + #","0x99""#),
            ("eth_getTransactionCount", address), ("eth_getTransactionCount", address + #","pending""#),
            ("eth_chainId", ""),
            ("eth_getBalance", "5"), ("eth_getBalance", ""), ("eth_missing", ""),
            ("eth_getBlockByNumber", #""latest",true"#),
            ("eth_getProof", address + ",[]"), ("net_version", ""), ("eth_call", #"{"to":\#(address)}"#),
        ]
        let calls = (0..<300).map { kinds[($0 * $0 + $0 / 7) % kinds.count] }
        try await withServer(node) { client in
            var singles: [String: JSONValue] = [:]
            for (method, parameters) in kinds {
                singles[method + parameters] = try await client.answer(method, parameters)
            }
            let answers = try JSONValue(parsing: try await client.http.post(Self.batch(calls)).body).array ?? []
            try #require(answers.count == calls.count)
            for (index, answer) in answers.enumerated() {
                let single = singles[calls[index].0 + calls[index].1]
                #expect(answer["id"]?.int == index)
                #expect(answer["result"] == single?["result"] && answer["error"] == single?["error"], "\(calls[index])")
            }
        }
    }

    @Test("a custom method runs on no event loop, so it can't hold up other connections")
    func customMethod() async throws {
        let method = RPCMethod("test_onLoop", "Returns whether it runs on an event loop.") { _ in
            .bool(MultiThreadedEventLoopGroup.currentEventLoop != nil)
        }
        let result = try await withServer(try TestNode(), methods: [method]) { try await $0.result("test_onLoop") }
        #expect(result == .bool(false))
    }

    @Test("overruns on the event loop beyond the burst send the next calls to the workers")
    func inlineBudget() {
        let budget = InlineBudget()
        let start = ContinuousClock.now
        for _ in 0..<100 { budget.charge(from: start, to: start + InlineBudget.allowance) }
        #expect(budget.isOpen(at: start + InlineBudget.allowance))
        budget.charge(from: start, to: start + .milliseconds(10))
        #expect(!budget.isOpen(at: start + .milliseconds(69)) && budget.isOpen(at: start + .milliseconds(70)))
    }

    @Test("the head and its state are served while all threads for other reads are blocked")
    func pointReads() async throws {
        let store = BlockingStore()
        let node = try TestNode(store: store)
        try node.seal()
        var options = RPCOptions()
        options.workerThreads = 1
        try await withServer(node, options) { client in
            store.blocksNextRead.store(true, ordering: .relaxed)
            async let blocked = client.result("eth_getBlockByNumber", #""0x1",false"#)
            while store.blocksNextRead.load(ordering: .relaxed) { try await Task.sleep(for: .milliseconds(5)) }
            #expect(try await client.result("eth_blockNumber") == .string("0x1"))
            #expect(
                try await client.result("eth_getBalance", #""\#(DevAccounts.address(0))","latest""#) != .string("0x0"))
            store.release.signal()
            #expect(try await blocked["number"] == .string("0x1"))
        }
    }
}

/// Blocks one read of the canonical chain's index until it is released.
private final class BlockingStore: KeyValueStore {
    private let inner = MemoryStore()
    let blocksNextRead = Atomic(false)
    let release = DispatchSemaphore(value: 0)

    func get(_ key: [UInt8], in column: Column) -> [UInt8]? {
        if column.name == "canonical", blocksNextRead.exchange(false, ordering: .relaxed) {
            _ = release.wait(timeout: .now() + 30)
        }
        return inner.get(key, in: column)
    }

    func write(_ batch: WriteBatch, durable: Bool) { inner.write(batch, durable: durable) }

    func snapshot() -> any KeyValueReader { inner.snapshot() }

    func scan(
        _ column: Column, from start: [UInt8]?, reverse: Bool, limit: Int,
        _ body: (_ key: [UInt8], _ value: [UInt8]) -> Bool
    ) {
        inner.scan(column, from: start, reverse: reverse, limit: limit, body)
    }
}
