import StarlingBlocks
import StarlingEngines
import StarlingExecution
import StarlingKeyValue
import StarlingPrimitives
import StarlingRLP
import StarlingStorage
import Testing

/// Rewinds and reorgs into pruned states or bodies.
struct PrunedHeadChangeTests {
    enum Source: CaseIterable {
        case consensusClient
        case trustedBlock
    }

    /// A chain of 70 blocks, of which the first two pay 1,000 wei each.
    private let node: CliqueFixture
    private let head: Hash32
    /// Blocks 2 to 4 of another branch, which pay 5 wei each.
    private let rival: [Block]
    private var importer: ChainImporter

    init() throws {
        let other = try CliqueFixture(signers: "A")
        node = try CliqueFixture(signers: "A")
        try node.add(other.grow(by: "A", [CliqueFixture.transfer("X", nonce: 0)]))
        rival = try (1...3).map { try other.grow(by: "A", [CliqueFixture.transfer("X", nonce: $0, value: 5)]) }
        try node.grow(by: "A", [CliqueFixture.transfer("Y", nonce: 0)])
        for _ in 3...70 { try node.add(node.block(on: node.head(), by: "A")) }
        head = try node.head().hash
        importer = node.importer
        importer.hasTrustedSource = true
        importer.stateRecovery = .reexecution(node.genesis)
    }

    private func reorganize(by source: Source, hasBodies: Bool = true) throws -> ImportOutcome {
        guard source == .trustedBlock else {
            for block in rival {
                try #require(importer.insert(block, known: ImportKnowledge(), now: node.now).failure == nil)
            }
            return importer.setHead(rival[2].hash, now: node.now)
        }
        var batch = WriteBatch()
        for block in rival {
            batch.put(trusted: block.hash, number: block.number, header: block.header.rlp[...])
            if hasBodies { batch.put(body: block.body, number: block.number, hash: block.hash) }
        }
        try node.chain.store.write(batch, durable: false)
        return importer.follow(TrustedStretch(low: 2, last: 4, top: 4), now: node.now)
    }

    private func expectNoChange(_ outcome: ImportOutcome) throws {
        #expect(outcome.failure != nil && outcome.newHead == nil && outcome.droppedBlocks == 0)
        #expect(try node.head().hash == head && node.balance("Q") == 2_000)
    }

    @Test(arguments: Source.allCases) func aReorgBelowTheStatesIsExecutedFromGenesis(source: Source) throws {
        try node.chain.pruneStates(keeping: 1)
        #expect(try reorganize(by: source).newHead?.hash == rival[2].hash)
        let advance = importer.advanceState(now: node.now)
        #expect(advance.hasRestarted && advance.end == .atHead)
        #expect(try node.balance("Q") == 1_015 && node.balance("Y") == CliqueFixture.ether)
        #expect(try node.chain.verifyState() != nil && node.chain.receipts(rival[0].hash)?.count == 1)
    }

    @Test(arguments: Source.allCases) func aReorgThatNeedsPrunedAncestorsChangesNothing(source: Source) throws {
        try node.chain.pruneStates(keeping: 1)
        _ = try node.chain.dropHistory(below: 2, limit: 70)
        let outcome = try reorganize(by: source)
        #expect(outcome.failure?.error.lastingRefusal?.contains("--sync snap") == true)
        try expectNoChange(outcome)
    }

    @Test func aReorgToHeadersInThePrunedRangeChangesNothing() throws {
        _ = try node.chain.dropHistory(below: 3, limit: 70)
        let outcome = try reorganize(by: .trustedBlock, hasBodies: false)
        #expect(outcome.failure?.error.lastingRefusal != nil)
        try expectNoChange(outcome)
    }

    @Test mutating func aLostStateIsKeptUnlessItCanBeRebuilt() throws {
        try node.chain.pruneStates(keeping: 1)
        importer.stateRecovery = .download
        #expect(try reorganize(by: .consensusClient).failure == nil)
        #expect(importer.advanceState(now: node.now).end == .lost(.otherBranch))
        importer.stateRecovery = .reexecution(node.genesis)
        _ = try node.chain.dropHistory(below: 2, limit: 70)
        #expect(importer.advanceState(now: node.now).end == .lost(.otherBranch))
        #expect(importer.setHead(head, now: node.now).failure == nil)
        #expect(try node.balance("Q") == 2_000)
    }

    @Test(arguments: [false, true]) mutating func aLosingBranchLeavesTheStateAlone(recovers: Bool) throws {
        try node.chain.pruneStates(keeping: 1)
        importer.hasTrustedSource = false
        importer.stateRecovery = recovers ? .download : nil
        let outcome = importer.importBlocks(rival, now: node.now)
        #expect(outcome.imported.count == (recovers ? rival.count : 0) && outcome.newHead == nil)
        #expect(try node.chain.stateHead()?.block.hash == head && node.balance("Q") == 2_000)
    }

    @Test func aReorgToAShorterBranchEndsThePrunedRange() throws {
        _ = try node.chain.dropHistory(below: 40, limit: 70)
        #expect(try reorganize(by: .consensusClient).failure == nil)
        #expect(try node.chain.historyStart() == 5 && node.balance("Q") == 1_015)
    }

    @Test(arguments: [false, true]) func aRewindToAPrunedBodyChangesNothing(executes: Bool) throws {
        _ = try node.chain.dropHistory(below: 40, limit: 70)
        let importer = ChainImporter(
            chain: node.chain, config: node.genesis.config, rules: node.rules,
            executor: executes ? TransferExecutor() : nil)
        let oldest = try #require(try node.chain.header(number: 40))
        try expectNoChange(importer.setHead(oldest.parentHash, now: node.now))
        #expect(importer.setHead(oldest.hash, now: node.now).newHead?.number == 40)
    }

    @Test(arguments: [0, 3]) func aRewindIntoThePrunedRangeIsRepaired(laterBlocks: Int) throws {
        let history = ChainHistory(node.chain)
        _ = try node.chain.dropHistory(below: 40, limit: 70)
        try history.repairPrunedRange()
        #expect(try node.chain.historyStart() == 40)
        // The rewind of an earlier release.
        let target = BlockID(number: 10, hash: try #require(try node.chain.canonicalHash(10)))
        var batch = WriteBatch()
        for number: UInt64 in 11...70 { batch.deleteCanonical(number, transactions: []) }
        batch.putHead(target.hash)
        batch.put(firstMissing: 71, in: .bodies)
        try node.chain.moveState(to: target, in: &batch)
        try node.chain.store.write(batch, durable: false)
        for _ in 0..<laterBlocks { try node.grow(by: "A") }
        #expect(try history.isPrunedAboveHead())
        try history.repairPrunedRange()
        #expect(try node.chain.historyStart() == 11 && node.chain.firstMissing(in: .bodies) == 11)
        #expect(try !history.isPrunedAboveHead())
    }
}
