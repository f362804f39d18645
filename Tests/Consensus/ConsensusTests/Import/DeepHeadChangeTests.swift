import StarlingBlocks
import StarlingEngines
import StarlingExecution
import StarlingKeyValue
import StarlingPrimitives
import StarlingStorage
import Testing

/// Rewinds and reorgs beyond the default state history.
struct DeepHeadChangeTests {
    private static let length: UInt64 = 8_300

    /// An archive with a transfer in each of its first two blocks.
    private static let archive = Result {
        let store = MemoryStore()
        let node = try CliqueFixture(signers: "A", store: store)
        for nonce in 0..<2 as Range<UInt64> { try node.grow(by: "A", [CliqueFixture.transfer("X", nonce: nonce)]) }
        let blocks = try branch(on: node.head(), upTo: length, node)
        #expect(importer(node).importBlocks(blocks, now: node.now).failure == nil)
        return store
    }

    private static func branch(on parent: ChainHead, upTo last: UInt64, _ node: CliqueFixture) throws -> [Block] {
        var header = try node.draft(on: parent, by: "A")
        let key = CliqueFixture.key("A")
        return (parent.number..<last).map { _ in
            let block = Block(header: CliqueHeader.sealed(header, with: key), body: BlockBody())
            header.parentHash = block.hash
            header.number += 1
            header.timestamp += 1
            return block
        }
    }

    private static func importer(_ node: CliqueFixture, executor: TransferExecutor? = TransferExecutor())
        -> ChainImporter
    {
        var chain = node.chain
        chain.statesKept = .max
        return ChainImporter(chain: chain, config: node.genesis.config, rules: node.rules, executor: executor)
    }

    private let node: CliqueFixture
    private let first: Hash32

    init() throws {
        node = try CliqueFixture(signers: "A", store: MemoryStore(copying: Self.archive.get()))
        first = try #require(try node.chain.canonicalHash(1))
    }

    @Test func theChainContinuesAfterARewind() throws {
        #expect(Self.importer(node).setHead(first, now: node.now).failure == nil)
        try node.grow(by: "A", [CliqueFixture.transfer("X", nonce: 1, value: 5)])
        #expect(try node.balance("Q") == 1_005 && node.chain.verifyState() != nil)
    }

    @Test func aRewindBelowTheStateHistoryChangesNothing() throws {
        try node.chain.pruneStates(keeping: StateHead.rowsKept)
        #expect(node.importer.setHead(first, now: node.now).failure?.error.reason == .execution(.stateNotKept(first)))
        #expect(try node.head().number == Self.length && node.balance("Q") == 2_000)
    }

    @Test func aStateThatARewindLeftBehindIsRepaired() throws {
        #expect(Self.importer(node, executor: nil).setHead(first, now: node.now).failure == nil)
        #expect(Self.importer(node).advanceState(now: node.now).end == .atHead)
        #expect(try node.balance("Q") == 1_000)
    }

    @Test func anArchiveFollowsAReorg() throws {
        let importer = Self.importer(node)
        let rival = try Self.branch(on: node.head(first), upTo: 4, node)
        #expect(importer.importBlocks(rival, now: node.now).failure == nil)
        #expect(importer.setHead(rival[2].hash, now: node.now).failure == nil)
        #expect(importer.advanceState(now: node.now).end == .atHead)
        #expect(try node.balance("Q") == 1_000)
    }

    @Test func oneRewindUndoesLimitedGas() throws {
        #expect(try node.chain.lowestRewindTarget(toward: 0) == 0)
        #expect(try node.chain.lowestRewindTarget(toward: 0, maxGas: 50_000) == Self.length - 8_256 - 10)
    }

    @Test func aMissingStateIsDetectedWithoutWalkingTheChain() throws {
        let store = FaultyStore()
        let node = try CliqueFixture(signers: "A", store: store)
        let rival = try node.built(on: node.head(), by: "A", vanity: [1]).block
        try node.add(Self.branch(on: node.head(), upTo: 50, node))
        #expect(Self.importer(node, executor: nil).importBlocks([rival], now: node.now).failure == nil)
        let before = store.reads
        #expect(try StateReader(after: rival.hash, in: store) == nil)
        #expect(store.reads - before < 10)
    }
}
