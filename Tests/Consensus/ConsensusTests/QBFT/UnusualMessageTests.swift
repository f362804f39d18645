import StarlingBlocks
import StarlingEngines
import StarlingEthCrypto
import StarlingExecution
import StarlingPrimitives
import StarlingRLP
import StarlingStorage
import StarlingTrie
import Testing

@testable import StarlingQBFT

@Suite("QBFT: padding, oversized blocks and conflicts")
struct UnusualMessageTests {
    private let padding = [UInt8](repeating: 7, count: 2_000)

    private func appending(_ bytes: [UInt8], toList encoded: [UInt8]) throws -> [UInt8] {
        var reader = RLPReader(encoded)
        let elements = try reader.readList().remaining
        var writer = RLPWriter()
        writer.list { list in
            list.writeRaw(elements)
            list.write(bytes)
        }
        return writer.bytes
    }

    /// - Parameter isContent: whether the vanity is the hash of the padding, which takes a proposer's key.
    private func padded(_ block: Block, isContent: Bool = false) throws -> Block {
        var header = block.header
        var extra = try #require(header.bft)
        if isContent { extra.vanity = Keccak256.hash(padding) }
        header.extraData = try appending(padding, toList: extra.rlp)
        return Block(header: header, body: block.body)
    }

    @Test func paddingIsNotStored() throws {
        let fixture = try QBFTFixture(validators: 1)
        let block = try fixture.sealed(fixture.block(by: fixture.address(0)), by: fixture.keys)
        #expect(fixture.add(try padded(block)) == nil)
        #expect(try fixture.head().header == block.header)
    }

    @Test func aPaddedProposalIsDecidedWithoutItsPadding() throws {
        var fixture = try QBFTFixture(validators: 4)
        let block = try padded(fixture.block(by: fixture.address(0)), isContent: true)
        let signed = Signed(Proposal(height: 1, round: 0, block: block), by: fixture.keys[0])
        for index in 1...3 {
            try fixture.deliver(JustifiedProposal(signed: signed, roundChanges: [], prepares: []).message, to: index)
        }
        try fixture.call(1) { _ in }
        let decided = try #require(fixture.committed[1])
        #expect(decided.hash == block.hash && decided.header.extraData.count < 500)
    }

    @Test func theStoredLockOfAnEarlierReleaseLosesItsPadding() throws {
        let fixture = try QBFTFixture(validators: 4)
        let block = try padded(fixture.block(by: fixture.address(0)), isContent: true)
        var writer = RLPWriter()
        writer.list { list in
            list.write(UInt64(0))
            list.write(block)
            list.writeEmptyList()
        }
        let lock = try PreparedBlock(rlp: writer.bytes)
        #expect(lock.block.hash == block.hash && lock.block.header.extraData.count < 500)
    }

    @Test func aRoundChangeRejectsExtraSignedFields() throws {
        func change(_ extra: [[UInt8]]) -> RoundChange? {
            var writer = RLPWriter()
            writer.list { list in
                list.write(UInt64(1))
                list.write(UInt64(1))
                list.list { list in for field in [[], Hash32().bytes] + extra { list.write(field) } }
            }
            return try? RoundChange(rlp: writer.bytes)
        }
        #expect(change([]) != nil && change([padding]) == nil)
    }

    @Test func aBlockAboveTheLimitsGetsAVoteOnlyIfAQuorumHasPreparedIt() throws {
        let fixture = try QBFTFixture(validators: 4)
        let block = try fixture.block(by: fixture.address(0))
        let signed = Signed(Proposal(height: 1, round: 1, block: block), by: fixture.keys[1])
        let prepares = fixture.keys.map { Signed(Prepare(height: 1, round: 0, digest: block.hash), by: $0) }
        for proof in [[], prepares] {
            var agreement = fixture.agreements[2]
            let proposal = JustifiedProposal(signed: signed, roundChanges: [], prepares: proof)
            agreement.received(.proposal(proposal, digest: block.hash), by: fixture.address(1))
            agreement.exceededLimits(block.hash)
            #expect(agreement.ownMessages.map(\.kind) == (proof.isEmpty ? [] : [.prepare]))
        }
    }

    @Test(arguments: [BlockLimits.maxProposedTransactionBytes, BlockLimits.maxItemBytes])
    func aBlockThatCannotBeSentIsRefused(bytes: Int) throws {
        let fixture = try QBFTFixture(validators: 1)
        let transaction = LegacyTransaction(
            nonce: 0, gasPrice: 1, gasLimit: 1, to: nil, data: [UInt8](repeating: 0, count: bytes)
        )
        .signed(by: fixture.keys[0], chainID: 1)
        var header = try fixture.block(by: fixture.address(0)).header
        header.transactionsRoot = OrderedTrie.root(of: [transaction.encoded])
        let block = Block(header: header, body: BlockBody(transactions: [transaction]))
        #expect(throws: ImportError.Reason.tooLargeToVote) {
            try fixture.importer.judge(block, known: ImportKnowledge())
        }
        #expect(!QBFT.canSend(byteCount: bytes + 1_000, carrying: block))
        let reason = try #require(fixture.add(try fixture.sealed(block, by: fixture.keys)))
        #expect("\(reason)".contains("fit into an eth message") == (bytes == BlockLimits.maxItemBytes))
    }

    @Test func aHeldValidatorSignsNothingAndThenJoinsTheRound() throws {
        var fixture = try QBFTFixture(validators: 4)
        for index in [2, 3] { fixture.agreements[index].isHeld = true }
        try fixture.beginAll()
        #expect(fixture.agreements[2].ownMessages.isEmpty && fixture.committed.isEmpty)
        try fixture.call(2) { $0.release() }
        #expect(fixture.committed.keys.sorted() == [0, 1, 2])
    }

    @Test func aSecondFinalBlockNamesTheValidatorsThatSignedBoth() throws {
        let fixture = try QBFTFixture(validators: 4)
        let first = try fixture.sealed(fixture.block(by: fixture.address(0)), by: Array(fixture.keys[0...2]))
        let rival = try fixture.block(by: fixture.address(1))
        func conflict(_ block: Block) -> FinalityConflict? {
            fixture.importer.importBlocks([block], now: fixture.now).conflict
        }
        #expect(conflict(first) == nil && conflict(first) == nil)
        #expect(conflict(try fixture.sealed(rival, by: Array(fixture.keys[2...3]))) == nil)
        let found = try #require(conflict(try fixture.sealed(rival, by: Array(fixture.keys[1...3]))))
        #expect(found.number == 1 && found.other == rival.hash && found.signers == [1, 2].map(fixture.address))
    }

    @Test(arguments: [1, 5] as [UInt64]) func aTransitionByTimestampNeverInvalidatesAStoredChain(period: UInt64) throws
    {
        let time: UInt64 = 1_800_000_000
        var genesis = Genesis.devnet(signers: [], timestamp: time - 10)
        QBFT.configure(&genesis, producers: [Address()], period: 2)
        genesis.config.shanghaiTime = 0
        genesis.config.sections["qbft@\(time)"] = ["blockperiodseconds": period]
        let rules = try #require(QBFTRules(genesis))
        for (timestamp, expected) in [(time - 1, 2), (time, period)] {
            var header = Header()
            header.timestamp = timestamp
            let parent = ChainHead(hash: .zero, header: header, totalDifficulty: 1)
            #expect(rules.settings(after: parent).period == expected)
            #expect(rules.minPeriod(of: header, parent: parent) == min(2, expected))
        }
    }
}
