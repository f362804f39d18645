import StarlingBlocks
import StarlingKeyValue
import StarlingPrimitives
import StarlingStorage
import StarlingTestIO
import Synchronization
import Testing

@testable import StarlingArchives
@testable import StarlingSync

@Suite("Importing a state snapshot")
struct ImportTests {
    @Test(arguments: [(0, [], 600), (1, [1], 600), (60, [150, 1, 2, 3, 20, 1], 1), (300, [900, 5, 1, 70], 2_000)])
    func theImportedTablesEqualTheSources(accounts: Int, slots: [Int], rangeBytes: Int) throws {
        let source = try TestChain(accounts: accounts, slots: slots, blocks: 1)
        let scratch = TemporaryDirectory()
        let (file, target) = (try scratch.export(source.chain, rangeBytes: rangeBytes), try source.follower())
        let snapshot = try #require(try scratch.load(file, into: target))
        #expect([snapshot.accounts, snapshot.slots, snapshot.byteCount] == [accounts, slots.reduce(0, +), file.count])
        try expectState(of: source, in: target)
    }

    @Test func anArchiveKeepsItsStates() throws {
        let source = try TestChain(blocks: 3)
        let scratch = TemporaryDirectory()
        let (file, archive) = (try scratch.export(source.chain), try TestChain(blocks: 2).chain)
        try archive.store.write(TestChain.batch(adding: source.headers[3]), durable: false)
        try StateRetention(archive).set(.max)
        #expect(refusal { try scratch.load(file, into: archive) }.contains("would delete the states of blocks 0 to 2"))
        try StateRetention(archive).set(StateHead.rowsKept)
        #expect(try scratch.load(file, into: archive) != nil)
    }

    @Test func everyChangedByteIsRefusedAndChangesNothing() throws {
        let source = try TestChain(accounts: 6, slots: [9, 1], blocks: 1)
        let scratch = TemporaryDirectory()
        let (file, target) = (try scratch.export(source.chain, rangeBytes: 150), try source.follower())
        let before = try target.contents(ChainStore.columns)
        for index in file.indices {
            var damaged = file
            damaged[index] ^= 1 << (index % 8)
            #expect(throws: SnapshotError.self, "byte \(index)") { try scratch.load(damaged, into: target) }
        }
        #expect(try target.contents(ChainStore.columns) == before)
    }

    @Test func missingRepeatedAndReorderedRecordsAreRefused() throws {
        let source = try TestChain()
        let scratch = TemporaryDirectory()
        let (records, target) = (pieces(of: try scratch.export(source.chain)), try source.follower())
        let before = try target.contents(ChainStore.columns)
        func problem(_ change: (inout [[UInt8]]) -> Void) -> String {
            var changed = records
            change(&changed)
            return refusal { try scratch.load(changed.flatMap { $0 }, into: target) }
        }
        #expect(records.count > 15)
        for index in 1..<records.count {
            #expect(problem { $0.removeSubrange(index...) }.contains("truncated"))
            #expect(problem { $0.insert($0[index], at: index) }.contains("damaged at byte"))
            // An empty response, as from a peer without the state.
            #expect(problem { $0.insert([0, 0, 0, 2, 0xc0, 0xc0], at: index) }.contains("damaged at byte"))
            guard index + 1 < records.count else { continue }
            #expect(problem { $0.remove(at: index) }.contains("damaged at byte"))
            #expect(problem { $0.swapAt(index, index + 1) }.contains("damaged at byte"))
        }
        #expect(problem { $0[1] = [255, 255, 255, 255] }.contains("4294967295 bytes; the limit is 4194304"))
        #expect(try target.contents(ChainStore.columns) == before)
    }

    @Test func theHeaderMustBeCanonical() throws {
        let source = try TestChain()
        let scratch = TemporaryDirectory()
        let (file, target) = (try scratch.export(source.chain), try source.follower())
        let (foreign, fork) = (try TestChain(seed: 1), try TestChain(accounts: 61))
        #expect(refusal { try scratch.load(file, into: foreign.follower()) }.contains("the chain with genesis"))
        #expect(refusal { try scratch.load(file, into: fork.follower()) }.contains("but the canonical block is"))
        #expect(refusal { try scratch.load(file, into: source.follower(upTo: 2)) }.contains("ends at block 2"))
        #expect(refusal { try scratch.load([], into: target) }.contains("isn't a state snapshot"))
        // A consistent state of another root, under the name of the right block.
        let forged = file[..<88] + (try scratch.export(fork.chain))[88...]
        #expect(refusal { try scratch.load(Array(forged), into: target) }.contains("the state root isn't the block's"))
    }

    @Test func onlyANewerStateReplacesTheStoredOne() throws {
        let source = try TestChain()
        let scratch = TemporaryDirectory()
        let target = try source.follower()
        for (block, isNeeded) in [(2 as UInt64, true), (2, false), (1, false), (3, true)] {
            #expect(try (scratch.load(scratch.export(source.chain, block: block), into: target) != nil) == isNeeded)
        }
        try expectState(of: source, in: target)
    }

    @Test func anUnfinishedSnapSyncIsDiscarded() throws {
        let source = try TestChain()
        let scratch = TemporaryDirectory()
        let target = try source.follower()
        _ = StateTask(work: .open(keepsState: false, isNew: false)).run(on: target)
        var batch = WriteBatch()
        batch.put(account: Account(nonce: 1), at: TestChain.hash("of another block"))
        try target.store.write(batch, durable: false)
        try #require(try target.stateProgress() != nil)
        try scratch.load(try scratch.export(source.chain), into: target)
        try expectState(of: source, in: target)
    }

    @Test func anInterruptionOrAChangedFileLeavesTheOldState() throws {
        let source = try TestChain()
        let scratch = TemporaryDirectory()
        let (file, target) = (try scratch.export(source.chain), try source.follower())
        try scratch.load(try scratch.export(source.chain, block: 1), into: target)
        let before = try target.contents()
        let stopped = refusal {
            try scratch.load(file, into: target) { phase, share, _ in phase == .verifying || share < 1 }
        }
        #expect(stopped.hasPrefix("interrupted"))
        let changed = refusal {
            try scratch.load(file, into: target) { _, _, soFar in
                soFar.byteCount < file.count || (try? scratch.write(file.dropLast())) != nil
            }
        }
        #expect(changed.contains("truncated"))
        #expect(try target.contents() == before && target.contents([.incomingState]).isEmpty)
        #expect(try target.stateHead()?.block.number == 1 && target.stateProgress() == nil)
    }

    @Test(arguments: [false, true])
    func aKillAtAnyWriteLeavesACompleteState(repeatsImport: Bool) throws {
        let source = try TestChain(accounts: 30, slots: [40, 2])
        let scratch = TemporaryDirectory()
        let (old, file) = (try scratch.export(source.chain, block: 1), try scratch.export(source.chain))
        var adoptions = 0
        for writes in 0... {
            let store = DyingStore()
            let target = try source.follower(in: store)
            try scratch.load(old, into: target)
            store.writesLeft.withLock { $0 = writes }
            if (try? scratch.load(file, into: target)) != nil { break }
            store.writesLeft.withLock { $0 = .max }
            if repeatsImport {
                try scratch.load(file, into: target)
            } else if try target.stateProgress() != nil {
                // What a node does at its start when it finds an unfinished download.
                var outcome = StateTask(work: .open(keepsState: false, isNew: false)).run(on: target).outcome
                while case .adoptable = outcome { outcome = StateTask(work: .adopt).run(on: target).outcome }
                adoptions += 1
            } else {
                #expect(try target.stateHead()?.block.number == 1 && target.verifyState()?.slots == 42)
                continue
            }
            try expectState(of: source, in: target)
        }
        #expect(repeatsImport || adoptions >= 4)
    }

    private func expectState(of source: TestChain, in target: ChainStore) throws {
        #expect(try target.stateHead()?.block.hash == source.headers.last?.hash)
        #expect(try target.contents() == source.chain.contents())
        #expect(try target.verifyState() != nil && target.stateProgress() == nil)
        #expect(try target.contents([.incomingState, .missingState]).isEmpty)
    }
}
