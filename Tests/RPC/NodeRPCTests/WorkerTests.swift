import NIOPosix
import StarlingBlocks
import StarlingHTTP
import StarlingJSONRPC
import StarlingKeyValue
import StarlingNodeRPC
import StarlingPrimitives
import StarlingStorage
import StarlingTestVectors
import Synchronization
import Testing

/// Notes where it is read: a worker thread runs no event loop and no task.
final class WatchedStore: KeyValueStore {
    private let inner = MemoryStore()
    private let isWatching = Atomic(false)
    private let reads = Atomic(0)
    private let wrongReads = Atomic(0)
    private let inlineReads = Atomic(0)
    private let columns = Mutex<Set<String>>([])

    func watch() { isWatching.store(true, ordering: .relaxed) }

    var counts: (reads: Int, wrong: Int) {
        (reads.load(ordering: .relaxed), wrongReads.load(ordering: .relaxed))
    }

    /// Returns the number of reads on a server's event loop since the last call.
    func takeInlineReads() -> Int { inlineReads.exchange(0, ordering: .relaxed) }

    /// The names of the tables that were read.
    var readColumns: Set<String> { columns.withLock { $0 } }

    private func note(_ column: Column) {
        guard isWatching.load(ordering: .relaxed) else { return }
        columns.withLock { _ = $0.insert(column.name) }
        reads.add(1, ordering: .relaxed)
        guard !ServerLoop.isCurrent else { return _ = inlineReads.add(1, ordering: .relaxed) }
        let isOnTask = withUnsafeCurrentTask { $0 != nil }
        if isOnTask || MultiThreadedEventLoopGroup.currentEventLoop != nil { wrongReads.add(1, ordering: .relaxed) }
    }

    func get(_ key: [UInt8], in column: Column) throws(StorageError) -> [UInt8]? {
        note(column)
        return inner.get(key, in: column)
    }

    func write(_ batch: WriteBatch, durable: Bool) throws(StorageError) { inner.write(batch, durable: durable) }

    /// Nobody writes while the test reads.
    func snapshot() -> any KeyValueReader { self }

    func scan(
        _ column: Column, from start: [UInt8]?, reverse: Bool, limit: Int,
        _ body: (_ key: [UInt8], _ value: [UInt8]) -> Bool
    ) throws(StorageError) {
        note(column)
        inner.scan(column, from: start, reverse: reverse, limit: limit, body)
    }
}

@Suite("Reads of the disk")
struct WorkerTests {
    /// With another block than `latest`, as here, even eth_getBalance isn't a short call.
    @Test func happenOnWorkerThreadsUnlessTheCallIsShort() async throws {
        let store = WatchedStore()
        let node = try TestNode(store: store)
        let head = try node.seal()
        let parameters: [String: String] = [
            "block": #""latest""#, "hash": #""\#(head.hash)""#, "address": #""\#(DevAccounts.address(0))""#,
            "slot": #""0x0""#, "slots": #"["0x0"]"#, "index": #""0x0""#, "count": "5", "newest": #""latest""#,
            "percentiles?": "[50]",
            "full?": "true", "block?": #""0x1""#, "transaction": #"{"to":"\#(DevAccounts.address(1))"}"#,
        ]
        store.watch()
        // This read is on a task, so that is noticed.
        _ = try node.chain.head()
        let noticed = store.counts.wrong
        #expect(noticed > 0)
        try await withServer(node) { (client) async throws in
            // The test's own node looks at the state in sendRawTransaction; a real one does that in a job.
            for method in RPCMethod.all where method.name != "eth_sendRawTransaction" {
                let values = method.parameters.compactMap { parameters[$0] }
                _ = try await client.answer(method.name, values.joined(separator: ","))
                #expect(
                    store.takeInlineReads() == 0
                        || ["eth_blockNumber", "eth_getTransactionReceipt"].contains(method.name), "\(method.name)")
            }
        }
        #expect(store.counts.reads > 50)
        #expect(store.counts.wrong == noticed)
    }
}
