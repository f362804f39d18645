import StarlingBlocks
import StarlingEngines
import StarlingExecution
import StarlingKeyValue
import StarlingPrimitives
import StarlingRLP
import StarlingSansIO
import StarlingStorage
import StarlingTestChains
import Testing

/// Nothing is executed; the state follows the chain by the access lists of its blocks.
@Suite("A state that follows access lists")
struct StateByListsTests {
    private let source: ListedStore
    private var chain: ChainStore { source.chain }

    init() throws { source = try ListedStore() }

    /// The state is that of the head, and its tables are consistent.
    private func expectAtHead() throws {
        let advance = source.advance()
        #expect(advance.end == .atHead)
        #expect(try chain.stateHead()?.block.hash == chain.head()?.hash && chain.verifyState() != nil)
    }

    @Test("through random changes and reorganizations", arguments: 1...6 as ClosedRange<UInt64>)
    func random(seed: UInt64) throws {
        var branch = try ListedBranch(seed: seed)
        try source.add(try branch.grow(70))
        try expectAtHead()
        var rival = branch.other(seed: seed + 100)
        try source.add(try branch.grow(10))
        try expectAtHead()
        try source.add(try rival.grow(12))
        #expect(try chain.head()?.hash == rival.head.hash)
        try expectAtHead()
        // And back, over blocks whose states are kept.
        try source.add(try branch.grow(5))
        #expect(try chain.head()?.hash == branch.head.hash)
        try expectAtHead()
    }

    @Test func aMissingListIsWaitedFor() throws {
        var branch = try ListedBranch(seed: 9)
        let blocks = try branch.grow(10)
        try source.add(blocks, withLists: false)
        try source.store(Array(blocks[..<4] + blocks[5...]))
        let stopped = source.advance()
        #expect(stopped.end == .waiting && stopped.block?.number == 4)
        try source.store([blocks[4]])
        try expectAtHead()
    }

    @Test("a list that leads elsewhere or is no list ends the way, each time anew")
    func wrongLists() throws {
        var branch = try ListedBranch(seed: 2)
        let blocks = try branch.grow(20)
        try source.add(blocks)
        let index = try #require(
            (5..<20).first { blocks[$0].block.header.stateRoot != blocks[$0 - 1].block.header.stateRoot })
        let wrong: [([UInt8], StateLoss)] = [
            ([0xc0], .otherRoot), ([0x80], .invalidList(.malformed(.expectedList))),
        ]
        for (list, loss) in wrong {
            try source.store([ListedBranch.Listed(block: blocks[index].block, list: list)])
            for _ in 0..<2 {
                let advance = source.advance()
                #expect(advance.end == .lost(loss) && advance.block?.number == UInt64(index))
            }
            #expect(try chain.verifyState() != nil)
        }
        try source.store([blocks[index]])
        try expectAtHead()
    }

    @Test("a state of peers that is ahead of the chain waits, and is of no use once the chain goes another way")
    func otherBranch() throws {
        var branch = try ListedBranch(seed: 3)
        try source.add(try branch.grow(3))
        var rival = branch.other(seed: 4)
        let pivot = try #require(try branch.grow(6).last?.block)
        var batch = WriteBatch()
        batch.finishState(after: BlockID(number: pivot.number, hash: pivot.hash), root: pivot.header.stateRoot)
        try chain.store.write(batch, durable: false)
        #expect(source.advance().end == .waiting)
        try source.add(try rival.grow(5))
        #expect(source.advance().end == .waiting)
        try source.add(try rival.grow(2))
        #expect(source.advance().end == .lost(.otherBranch))
    }

    /// A gap that begins before Amsterdam can't be closed by lists (go-ethereum #35326).
    @Test func olderBlocksHaveNoLists() throws {
        var genesis = ListedBranch.genesis
        for fork in ChainConfig.timeForks { genesis.config[keyPath: fork.path] = nil }
        let chain = ChainStore(MemoryStore())
        let parent = try GenesisState.commit(genesis, into: chain).header
        var header = Header()
        (header.parentHash, header.number, header.timestamp) = (parent.hash, 1, parent.timestamp + 12)
        header.gasLimit = parent.gasLimit
        header.baseFeePerGas = GasRules.nextBaseFee(parent: parent, config: genesis.config)
        var rules = FollowRules(genesis.config)
        rules.acceptsAnyChain = true
        let importer = ChainImporter(chain: chain, config: genesis.config, rules: rules, executor: nil)
        let now = Instant(unixSeconds: 2_000_000_000)
        #expect(importer.importBlocks([Block(header: header, body: BlockBody())], now: now).failure == nil)
        #expect(importer.advanceState(now: now).end == .lost(.beforeAccessLists))
    }
}
