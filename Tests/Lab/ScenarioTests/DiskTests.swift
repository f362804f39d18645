import StarlingBlocks
import StarlingFaults
import StarlingKeyValue
import StarlingPrimitives
import StarlingRLP
import StarlingSimulator
import StarlingStorage
import Testing

@Suite("Simulated disks")
struct DiskTests {
    private static func batch(_ key: UInt8, _ value: UInt8?) -> WriteBatch {
        var batch = WriteBatch()
        if let value {
            batch.put(.metadata, [key], [value])
        } else {
            batch.delete(.metadata, [key])
        }
        return batch
    }

    private static func keys(_ disk: SimulatedDisk) -> [UInt8] {
        var keys: [UInt8] = []
        disk.scan(.metadata, from: nil, reverse: false, limit: .max) { key, _ in
            keys += key
            return true
        }
        return keys
    }

    @Test func whatWasNotSyncedIsLost() throws {
        let disk = SimulatedDisk(sharing: SharedBytes())
        try disk.write(Self.batch(1, 10), durable: false)
        try disk.write(Self.batch(2, 20), durable: true)
        try disk.write(Self.batch(1, 11), durable: false)
        try disk.write(Self.batch(2, nil), durable: false)
        try disk.write(Self.batch(3, 30), durable: false)
        try disk.write(Self.batch(1, 12), durable: false)
        #expect(disk.get([1], in: .metadata) == [12] && disk.get([2], in: .metadata) == nil)
        disk.loseUnsynced()
        #expect(disk.get([1], in: .metadata) == [10])
        #expect(disk.get([2], in: .metadata) == [20])
        #expect(disk.get([3], in: .metadata) == nil)
    }

    @Test("a power cut keeps a random number of the first batches, the same one with the same seed")
    func losesATail() throws {
        func kept(_ seed: UInt64) throws -> Int {
            let disk = SimulatedDisk(seed: seed)
            for key in 0..<10 as Range<UInt8> { try disk.write(Self.batch(key, 1), durable: key == 3) }
            var batch = WriteBatch()
            batch.delete(.metadata, from: [1], to: [6])
            try disk.write(batch, durable: false)
            disk.losePower()
            let keys = Self.keys(disk)
            // All batches are there, the last one as well, or the first ones and at least those up to the durable one.
            if keys == [0, 6, 7, 8, 9] { return 11 }
            #expect(keys == Array(0..<UInt8(keys.count)) && keys.count >= 4, "\(keys)")
            return keys.count
        }
        let counts = try (0..<100).map { try kept($0) }
        #expect(Set(counts) == Set(4...11))
        #expect(try counts == (0..<100).map { try kept($0) })
    }

    @Test func loadedFilesOutliveEarlierBatches() throws {
        let disk = SimulatedDisk()
        try disk.write(Self.batch(1, 10), durable: false)
        try disk.write(Self.batch(2, 20), durable: false)
        let loader = disk.loader(for: .metadata)
        try loader.add([2], [21])
        try loader.add([3], [31])
        try loader.finish()
        disk.loseUnsynced()
        #expect(Self.keys(disk) == [2, 3] && disk.get([2], in: .metadata) == [21])
    }

    /// Otherwise they would be fetched again, perhaps from a later state that lacks some of them.
    @Test("accounts in their table are known to be fetched, whenever the power fails")
    func loadedStateIsKnown() throws {
        let disk = SimulatedDisk()
        let chain = ChainStore(disk)
        var account = RLPWriter()
        account.list { item in
            item.write(Hash32.emptyTrieRoot)
            item.writeRaw(Account().slim)
        }
        var batch = WriteBatch()
        batch.stage(accounts: account.bytes[...], from: .emptyTrieRoot)
        batch.put(stateProgress: [1])
        try disk.write(batch, durable: false)
        try chain.loadStagedState()
        disk.loseUnsynced()
        #expect(try chain.stateProgress() == [1])
        #expect(disk.get(Hash32.emptyTrieRoot.bytes, in: .accounts) == Account().slim)
    }

    @Test("a full disk takes no writes, however small, until there is room again")
    func isFull() throws {
        let disk = SimulatedDisk()
        let error = StorageError.diskFull(reason: "simulated")
        disk.room = 5
        try disk.write(Self.batch(1, 1), durable: true)
        try disk.write(Self.batch(2, 1), durable: true)
        #expect(disk.failure == nil)
        for _ in 0..<2 {
            #expect(throws: error) { try disk.write(Self.batch(3, 1), durable: true) }
            #expect(throws: error) { try disk.write(Self.batch(2, nil), durable: true) }
        }
        #expect(Self.keys(disk) == [1, 2] && disk.refusesWrites && disk.failure == error)
        disk.room = nil
        try disk.write(Self.batch(3, 1), durable: true)
        #expect(Self.keys(disk) == [1, 2, 3] && disk.failure == nil)
    }

    @Test func someWritesFailAndChangeNothing() throws {
        let disk = SimulatedDisk(faults: DiskFaults(failedWrite: 0.3), seed: 1)
        var written: [UInt8] = []
        for key in 0...UInt8.max where (try? disk.write(Self.batch(key, 1), durable: false)) != nil {
            written.append(key)
        }
        #expect((130...230).contains(written.count) && Self.keys(disk) == written)
    }

    @Test("after a breakdown or a power cut nothing is written; the batch may have reached the disk or not")
    func endsTheNode() throws {
        var kept: Set<Bool> = []
        for seed in 0..<20 as Range<UInt64> {
            let disk = SimulatedDisk(faults: DiskFaults(powerCut: 1), seed: seed)
            for key in 1...3 as ClosedRange<UInt8> {
                #expect(throws: StorageError.closed) { try disk.write(Self.batch(key, 1), durable: true) }
            }
            disk.losePower()
            #expect(Self.keys(disk) == [1] || Self.keys(disk) == [])
            kept.insert(Self.keys(disk) == [1])
        }
        #expect(kept == [true, false])
        let broken = SimulatedDisk(faults: DiskFaults(breakdown: 1))
        #expect(throws: StorageError.failed(reason: "simulated")) { try broken.write(Self.batch(1, 1), durable: true) }
        #expect(throws: StorageError.closed) { try broken.write(Self.batch(1, 1), durable: true) }
        #expect(Self.keys(broken) == [])
    }
}
