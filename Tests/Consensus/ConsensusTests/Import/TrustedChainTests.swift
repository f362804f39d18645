import StarlingBlocks
import StarlingEngines
import StarlingExecution
import StarlingKeyValue
import StarlingPrimitives
import StarlingRLP
import StarlingSansIO
import StarlingStorage
import Testing

/// Blocks of the trusted chain, whose headers are in the store, join the local chain.
@Suite("The local chain follows the trusted one")
struct TrustedChainTests {
    private let genesis: Genesis = {
        var genesis = Genesis.devnet(chainID: 4242)
        genesis.config.clique = nil
        genesis.extraData = []
        genesis.difficulty = .zero
        return genesis
    }()
    private let chain = ChainStore(MemoryStore())
    private let now = Instant(unixSeconds: 2_000_000_000)

    init() throws { try GenesisState.commit(genesis, into: chain) }

    private var importer: ChainImporter {
        ChainImporter(chain: chain, config: genesis.config, rules: FollowRules(genesis.config), executor: nil)
    }

    /// Headers after a block, as a search for a trusted block stores them.
    private func trust(_ count: Int, after parent: Header, salt: UInt8 = 0) throws -> [Header] {
        var headers: [Header] = []
        var batch = WriteBatch()
        for _ in 0..<count {
            let last = headers.last ?? parent
            var header = Header()
            header.parentHash = last.hash
            header.number = last.number + 1
            header.timestamp = last.timestamp + 12
            header.gasLimit = last.gasLimit
            header.baseFeePerGas = GasRules.nextBaseFee(parent: last, config: genesis.config)
            header.extraData = [salt]
            batch.put(trusted: header.hash, number: header.number, header: header.rlp[...])
            headers.append(header)
        }
        try chain.store.write(batch, durable: false)
        return headers
    }

    private func head() throws -> ChainHead { try #require(try chain.head()) }

    @Test func headersJoinInSteps() throws {
        let headers = try trust(1_500, after: try head().header)
        let stretch = TrustedStretch(low: 1, last: 1_500, top: 1_500)
        var heads: [UInt64] = []
        while let head = importer.follow(stretch, now: now).newHead { heads.append(head.number) }
        #expect(heads.count == 2 && heads.last == 1_500)
        #expect(try head().hash == headers[1_499].hash && chain.canonicalHash(700) == headers[699].hash)
        #expect(try chain.trustedHash(700) == nil, "it is canonical")
    }

    @Test("another branch replaces blocks at once, when it is stored up to the old head")
    func reorganization() throws {
        let headers = try trust(50, after: try head().header)
        _ = importer.follow(TrustedStretch(low: 1, last: 50, top: 50), now: now)
        let other = try trust(25, after: headers[29], salt: 1)
        #expect(importer.follow(TrustedStretch(low: 31, last: 49, top: 55), now: now).newHead == nil)
        #expect(try head().number == 50, "the head doesn't go back")
        let outcome = importer.follow(TrustedStretch(low: 31, last: 51, top: 55), now: now)
        #expect(outcome.newHead?.number == 51 && outcome.droppedBlocks == 20)
        #expect(try chain.canonicalHash(31) == other[0].hash && chain.canonicalHash(30) == headers[29].hash)
        // A trusted chain may be shorter.
        let short = try trust(2, after: headers[9], salt: 2)
        #expect(importer.follow(TrustedStretch(low: 11, last: 12, top: 12), now: now).newHead?.hash == short[1].hash)
        #expect(try chain.canonicalHash(13) == nil)
    }

    /// Two branches without bodies from block 10 on. The head is on the second one.
    private func twoBranches() throws -> (left: [Header], head: [Header]) {
        let first = try trust(30, after: try head().header)
        _ = importer.follow(TrustedStretch(low: 1, last: 30, top: 30), now: now)
        let second = try trust(25, after: first[9], salt: 1)
        _ = importer.follow(TrustedStretch(low: 11, last: 35, top: 35), now: now)
        return (first, first[..<10] + second)
    }

    private func canonicalHashes() throws -> [Hash32] { try (1...40).compactMap { try chain.canonicalHash($0) } }

    @Test func theHeadReturnsToABranchWithoutBodies() throws {
        let left = try twoBranches().left
        let outcome = importer.setHead(left[29].hash, now: now)
        #expect(outcome.failure == nil && outcome.droppedBlocks == 25)
        #expect(try canonicalHashes() == left.map(\.hash))
        #expect(try ChainHistory(chain).gaps()?.ranges == [1..<36])
    }

    @Test func aChainOfTwoBranchesFromAnEarlierReleaseIsRepaired() throws {
        let (left, right) = try twoBranches()
        var batch = WriteBatch()
        for header in left[10..<20] { batch.put(canonical: header.hash, number: header.number, []) }
        batch.put(canonical: left[0].hash, number: 36, [])
        batch.delete(.metadata, Array("history_gaps".utf8))
        try chain.store.write(batch, durable: false)
        _ = try chain.dropHistory(below: 21, limit: 128)
        _ = try ChainHistory(chain).adopt(head: try head())
        #expect(try canonicalHashes() == right.map(\.hash))
    }

    @Test func gapsMergeAndSplit() {
        var gaps = HistoryGaps()
        for range: Range<UInt64> in [20..<30, 1..<5, 40..<50, 30..<41] { gaps.insert(range) }
        #expect(gaps.ranges == [1..<5, 20..<50])
        gaps.remove(25..<45)
        gaps.remove(1..<5)
        #expect(gaps.ranges == [20..<25, 45..<50] && gaps.end == 50)
    }

    @Test func nothingHappensTwiceOrBackwards() throws {
        _ = try trust(20, after: try head().header)
        _ = importer.follow(TrustedStretch(low: 1, last: 20, top: 20), now: now)
        #expect(importer.follow(TrustedStretch(low: 1, last: 20, top: 20), now: now).newHead == nil)
        // The trusted block is an ancestor of the head.
        #expect(importer.follow(TrustedStretch(low: 11, last: 10, top: 10), now: now).newHead == nil)
        #expect(try head().number == 20)
    }

    @Test func finalBlocksStay() throws {
        let headers = try trust(20, after: try head().header)
        _ = importer.follow(TrustedStretch(low: 1, last: 20, top: 20), now: now)
        try importer.declare(.finalized, headers[14].hash)
        _ = try trust(20, after: headers[9], salt: 1)
        let outcome = importer.follow(TrustedStretch(low: 11, last: 30, top: 30), now: now)
        #expect(outcome.failure?.error.reason == .finalized && outcome.newHead == nil)
        #expect(try head().hash == headers[19].hash)
    }

    @Test func aConsensusClientMayLeaveTheFinalizedBlockForABranchButNotByARewind() throws {
        var importer = importer
        importer.mayLeaveFinalized = true
        let headers = try trust(20, after: try head().header)
        _ = importer.follow(TrustedStretch(low: 1, last: 20, top: 20), now: now)
        try importer.declare(.finalized, headers[14].hash)
        #expect(importer.setHead(headers[9].hash, now: now).failure != nil)
        let branch = try trust(20, after: headers[9], salt: 1)
        #expect(importer.follow(TrustedStretch(low: 11, last: 30, top: 30), now: now).abandonedFinalized == 15)
        #expect(try head().hash == branch[19].hash)
        try importer.declare(.finalized, headers[3].hash)
        #expect(try [chain.newest(.finalized)?.number, chain.newest(.safe)?.number] == [4, 4])
    }

    @Test func aHeaderThatBreaksARuleEndsTheWay() throws {
        var broken = try trust(3, after: try head().header)[2]
        broken.gasLimit *= 2
        var batch = WriteBatch()
        batch.put(trusted: broken.hash, number: 3, header: broken.rlp[...])
        try chain.store.write(batch, durable: false)
        let outcome = importer.follow(TrustedStretch(low: 1, last: 3, top: 3), now: now)
        #expect(outcome.failure?.error.number == 3 && outcome.newHead == nil)
    }
}
