import StarlingBlocks
import StarlingKeyValue
import StarlingPrimitives
import Testing

@testable import StarlingStorage

@Suite("The log index and the state history index")
struct IndexTests {
    /// Every step starts from the stored manifest, as after a kill.
    @Test("equal a scan across reorganizations, pruning and restarts", arguments: 1...4 as ClosedRange<UInt64>)
    func randomChains(seed: UInt64) throws {
        var model = try IndexedChain(seed: seed)
        try model.grow(270)
        var floor = 0
        var abandoned = model.blocks
        var interruptedMerges = 0
        for round in 1...30 {
            switch model.draw(0...7) {
            case 0, 1:
                abandoned = model.blocks
                try model.adopt(Array(model.blocks[...model.draw(max(floor, model.head - 90)...model.head)]))
                try model.grow(model.draw(0...70))
            case 2: try model.adopt(abandoned)
            case 3:
                floor = model.draw(floor...max(floor, model.head - 200))
                _ = try model.chain.dropHistory(below: UInt64(floor), limit: 1_000)
                try model.chain.pruneStates(keeping: UInt64(model.head - floor))
                abandoned = model.blocks
            default: try model.grow(model.draw(1...40))
            }
            for _ in 0..<model.draw(0...12) { _ = try ChainIndexer(model.chain).step(limit: 100) }
            if try IndexManifest(of: .logIndex, in: model.store).merge != nil { interruptedMerges += 1 }
            if round % 5 == 0 { #expect(try model.finishIndexing().missingBlocks == 0) }
            try model.checkLogs(isExact: round % 5 == 0)
            try model.checkStates()
        }
        #expect(interruptedMerges > 0)
    }

    @Test("need few reads, however long the chain is") func cost() throws {
        var model = try IndexedChain(seed: 5)
        for _ in 0..<41 {
            for _ in 0..<64 { try model.add([Log(address: IndexedChain.addresses[0])], changes: 0) }
            try model.finishIndexing()
        }
        let absent = IndexedChain.addresses[1]
        #expect(try model.store.reads { _ = try model.candidates(0...model.head, [absent]) } < 30)
        #expect(try model.store.reads { _ = try model.chain.state(after: model.blocks[1].id.hash).account(.zero) } < 30)
        // More candidates than one step returns.
        let found = try model.candidates(0...model.head, [IndexedChain.addresses[0]])
        #expect(found.map(\.block) == model.blocks.dropFirst().map(\.id))
    }

    @Test("free the pages of pruned blocks") func pruning() throws {
        var model = try IndexedChain(seed: 6)
        try model.grow(300)
        try model.finishIndexing(limit: 50)
        #expect(model.store.memory.count(.logIndex) > 0 && model.store.memory.count(.stateIndex) > 0)
        _ = try model.chain.dropHistory(below: 301, limit: 1_000)
        try model.chain.pruneStates(keeping: 0)
        try model.finishIndexing()
        #expect(model.store.memory.count(.logIndex) == 0 && model.store.memory.count(.stateIndex) == 0)
    }

    @Test("leave out a block until its receipts arrive") func missingReceipts() throws {
        var model = try IndexedChain(seed: 7)
        for _ in 0..<20 { try model.add([Log(address: IndexedChain.addresses[0])]) }
        let (late, logs) = model.blocks[9]
        var batch = WriteBatch()
        batch.delete(.receipts, Schema.blockKey(late.number, late.hash))
        try model.store.write(batch, durable: false)
        #expect(try model.finishIndexing().missingBlocks == 1)
        #expect(try model.candidates(0...20, [IndexedChain.addresses[1]]).map(\.block) == [late])
        batch.put(receipts: IndexedChain.receipts(logs), number: late.number, hash: late.hash)
        try model.store.write(batch, durable: false)
        #expect(try model.finishIndexing().missingBlocks == 0)
        try model.checkLogs(isExact: true)
    }

    @Test("are rebuilt if a manifest is malformed, and replace the records of earlier releases") func repair() throws {
        var model = try IndexedChain(seed: 8)
        try model.grow(70)
        try model.finishIndexing()
        let oldKey = Array("~logs".utf8) + [UInt8](repeating: 0, count: 9)
        var batch = WriteBatch()
        for key in [Schema.manifestKey(.logIndex), Schema.manifestKey(.stateIndex), oldKey] {
            batch.put(.metadata, key, [1])
        }
        try model.store.write(batch, durable: false)
        try model.checkLogs(isExact: false)
        try model.adopt(Array(model.blocks[...30]))
        try model.grow(40)
        try model.finishIndexing()
        try model.checkLogs(isExact: true)
        try model.checkStates()
        #expect(model.store.get(oldKey, in: .metadata) == nil)
    }

    @Test("find a log beyond the highest offset") func hugeBlock() throws {
        var model = try IndexedChain(seed: 9)
        let logs = IndexedChain.addresses.map { Log(address: $0) }
        try model.add(Array(repeating: logs[0], count: 65_540) + [logs[1]])
        try model.finishIndexing()
        #expect(try model.candidates(0...1, [logs[1].address]) == [LogIndex.Candidate(block: model.blocks[1].id)])
    }

    @Test("see a change to the head's state after a rewind") func amending() throws {
        var model = try IndexedChain(seed: 10)
        try model.grow(70, changes: 0)
        try model.finishIndexing()
        try model.adopt(Array(model.blocks[...40]))
        try model.finishIndexing()
        let account = model.states.accounts[0]
        var tries = try StateTries(model.chain.state(after: model.states.head))
        _ = try tries.update(Account(nonce: 1), replacing: nil, at: account)
        var batch = WriteBatch()
        try model.chain.amendState(by: tries.commit(), in: &batch)
        try model.store.write(batch, durable: false)
        #expect(try model.chain.state(after: model.blocks[1].id.hash).account(account) == nil)
    }

    @Test("leave old states provable") func tries() throws {
        var model = try IndexedChain(seed: 11)
        try model.grow(200)
        try model.finishIndexing()
        for (number, rebuilding) in [(100, false), (5, true)] {
            let hash = model.blocks[number].id.hash
            var tries = try StateTries(model.chain.state(after: hash), rebuilding: rebuilding)
            #expect(tries.rootHash() == model.states.blocks[hash]?.root)
        }
    }
}
