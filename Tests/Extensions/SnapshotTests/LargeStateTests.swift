import Foundation
import StarlingArchives
import StarlingBlocks
import StarlingKeyValue
import StarlingPrimitives
import StarlingRocksStore
import StarlingStorage
import StarlingTestIO
import Testing

@Suite(
    "A large state snapshot",
    .enabled(if: ProcessInfo.processInfo.environment["TEST_STARLING_LONG"] != nil, "only with --long"))
struct LargeStateTests {
    /// The file has about 200 MB, and most of it is one contract's storage.
    @Test func memoryDoesNotGrowWithTheState() throws {
        let scratch = TemporaryDirectory()
        let stores = try ["source", "target"].map {
            try RocksStore.open(
                path: "\(scratch.path)/\($0)", columns: ChainStore.columns, options: RocksOptions(cacheBytes: 8 << 20))
        }
        defer { for store in stores { store.close() } }
        let (source, target) = (
            try TestChain.empty(seed: 0, in: stores[0]), try TestChain.empty(seed: 0, in: stores[1])
        )
        let header = try Self.fill(source, accounts: 1_000_000, slots: 4_000_000)
        try target.store.write(TestChain.batch(adding: header), durable: true)

        // Write buffers fill in the first part of a phase, so the peak of its second half is compared with that of its first.
        var peaks: [String: [Int]] = [:]
        func measure(_ phase: StateSnapshot.Phase, _: Double, _ soFar: StateSnapshot) -> Bool {
            let half = soFar.byteCount > 100_000_000 ? 1 : 0
            peaks[phase.rawValue, default: [0, 0]][half] = max(peaks[phase.rawValue]?[half] ?? 0, Self.residentMiB())
            return true
        }
        let exported = try StateSnapshot.export(from: source, to: scratch.path + "/file", progress: measure)
        #expect(try StateSnapshot.import(scratch.path + "/file", into: target, progress: measure) == exported)
        #expect(try target.verifyState()?.entries == 5_000_000)
        for phase in ["exporting", "verifying", "importing"] {
            let peak = try #require(peaks[phase])
            print("\(phase) \(exported.byteCount) bytes: \(peak[0]) MiB, then \(peak[1]) MiB")
            #expect(peak[0] > 0 && peak[1] > 0 && peak[1] < peak[0] + 48)
        }
    }

    /// Adds block 1 with evenly spread keys, which can be generated in order.
    static func fill(_ chain: ChainStore, accounts: UInt64, slots: UInt64) throws -> Header {
        func key(_ index: UInt64, of count: UInt64) -> [UInt8] {
            withUnsafeBytes(of: (UInt64.max / count * index).bigEndian, Array.init)
                + TestChain.hash("\(index)").bytes[8...]
        }
        var batch = WriteBatch()
        batch.deleteState()
        try chain.store.write(batch, durable: true)
        let (accountTable, slotTable) = (try chain.store.loader(for: .accounts), try chain.store.loader(for: .slots))
        let contract = key(accounts / 2, of: accounts)
        for index in 0..<accounts {
            try accountTable.add(key(index, of: accounts)[...], Account(nonce: index).slim[...])
        }
        for index in 0..<slots { try slotTable.add((contract + key(index, of: slots))[...], [0x83, 1, 2, 3]) }
        try accountTable.finish()
        try slotTable.finish()
        var header = try #require(try chain.header(number: 0))
        var scan: StateScan = .init()
        (header.parentHash, header.number, header.stateRoot) = (
            header.hash, 1, try #require(try chain.buildTries(&scan, { _, _ in true }))
        )
        batch = TestChain.batch(adding: header)
        batch.finishState(after: BlockID(number: 1, hash: header.hash), root: header.stateRoot)
        try chain.store.write(batch, durable: true)
        return header
    }

    private static func residentMiB() -> Int {
        let status = (try? String(contentsOfFile: "/proc/self/status", encoding: .utf8)) ?? ""
        return status.firstMatch(of: /RssAnon:\s+(\d+)/).flatMap { Int($0.1) }.map { $0 >> 10 } ?? 0
    }
}
