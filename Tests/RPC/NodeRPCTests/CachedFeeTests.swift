import StarlingBlocks
import StarlingKeyValue
import StarlingNodeRPC
import StarlingPrimitives
import StarlingStorage
import StarlingTestVectors
import Synchronization
import Testing

/// Caches each read until the next write, as RocksStore does.
private final class RowCachingStore: KeyValueStore {
    let inner = WatchedStore()
    private let rows = Mutex<[Column: [[UInt8]: [UInt8]]]>([:])

    func cachedValue(of key: [UInt8], in column: Column) -> [UInt8]? { rows.withLock { $0[column]?[key] } }

    func get(_ key: [UInt8], in column: Column) throws(StorageError) -> [UInt8]? {
        let value = try inner.get(key, in: column)
        rows.withLock { $0[column, default: [:]][key] = value }
        return value
    }

    func write(_ batch: WriteBatch, durable: Bool) throws(StorageError) {
        try inner.write(batch, durable: durable)
        rows.withLock { $0 = [:] }
    }

    func snapshot() -> any KeyValueReader { inner }

    func scan(
        _ column: Column, from start: [UInt8]?, reverse: Bool, limit: Int,
        _ body: (_ key: [UInt8], _ value: [UInt8]) -> Bool
    ) throws(StorageError) {
        try inner.scan(column, from: start, reverse: reverse, limit: limit, body)
    }
}

struct CachedFeeTests {
    @Test func theNewestFeesComeFromMemoryAndFollowTheHead() async throws {
        let store = RowCachingStore()
        let node = try TestNode(store: store)
        try await withServer(node) { (client) async throws in
            for account in 0..<4 {
                try await FeeMethodTests.send(client, account: account, tip: UInt256(UInt64(account + 1)))
                let head = try node.seal().number
                store.inner.watch()
                _ = store.inner.takeInlineReads()
                // The fees without percentiles are cached first, and have no tips.
                for (count, percentiles) in [(3, "[]"), (3, "[50]"), (9, "[50]"), (0, "[]")] {
                    func history(_ newest: String) async throws -> JSONValue {
                        try await client.result("eth_feeHistory", #"\#(count),"\#(newest)",\#(percentiles)"#)
                    }
                    let first = try await history("latest")
                    #expect(try await history("0x\(head)") == first)
                    // On a busy machine the event loop passes some calls to a worker.
                    var reads = 1
                    for _ in 0..<100 where reads > 0 {
                        let before = store.inner.counts.reads
                        #expect(try await history("latest") == first)
                        reads = store.inner.counts.reads - before
                        if reads > 0 { try await Task.sleep(for: .milliseconds(100)) }
                    }
                    try #require(reads == 0)
                }
                #expect(store.inner.takeInlineReads() == 0)
            }
        }
    }
}
