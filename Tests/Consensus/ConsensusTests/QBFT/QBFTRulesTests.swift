import StarlingBlocks
import StarlingEngines
import StarlingEthCrypto
import StarlingPrimitives
import StarlingRLP
import StarlingSansIO
import StarlingStorage
import Testing

@testable import StarlingQBFT

@Suite("Rules of QBFT")
struct QBFTRulesTests {
    @Test("a block needs the seals of a quorum of its validators")
    func seals() throws {
        let fixture = try QBFTFixture(validators: 4)
        let block = try fixture.block(by: fixture.address(0))
        let keys = fixture.keys
        let refused = ImportError.Reason.header(.brokenRule(.qbftSeals))
        #expect(fixture.add(try fixture.sealed(block, by: [])) == refused)
        #expect(fixture.add(try fixture.sealed(block, by: Array(keys[..<2]))) == refused)
        #expect(fixture.add(try fixture.sealed(block, by: [keys[0], keys[1], keys[1]])) == refused)
        #expect(fixture.add(try fixture.sealed(block, by: [keys[0], keys[1], QBFTFixture.key(99)])) == refused)
        // Seals of round 1 in a block of round 0.
        let digest = try #require(block.header.bftDigest(round: 1))
        #expect(fixture.add(block.sealed(round: 0, keys.map { $0.sign(digest) })) == refused)
        let sealed = try fixture.sealed(block, by: Array(keys[1...]), round: 3)
        #expect(fixture.add(sealed) == nil && sealed.hash == block.hash)
        #expect(try fixture.chain.newest(.finalized)?.hash == block.hash)
        #expect(try fixture.chain.newest(.safe)?.hash == block.hash)
        #expect(!fixture.rules.isInTurn(sealed.header))
    }

    @Test("the header lists the validators, and its author is one of them")
    func headers() throws {
        let fixture = try QBFTFixture(validators: 4)
        let block = try fixture.block(by: fixture.address(0))
        func reason(_ change: (inout Header) -> Void) throws -> ImportError.Reason? {
            var header = block.header
            change(&header)
            return fixture.add(try fixture.sealed(Block(header: header, body: block.body), by: fixture.keys))
        }
        let validators = ImportError.Reason.header(.brokenRule(.qbftValidators))
        let fields = ImportError.Reason.header(.brokenRule(.qbftFields))
        #expect(try reason { $0.beneficiary = Address() } == validators)
        #expect(try reason { $0.extraData = BFTExtraData(validators: [fixture.address(0)]).rlp } == validators)
        #expect(try reason { $0.difficulty = 2 } == fields)
        #expect(try reason { $0.nonce = 1 } == fields)
        #expect(try reason { $0.ommersHash = .emptyTrieRoot } == fields)
        #expect(try reason { $0.number = 2 } == .header(.brokenRule(.parent)))
        #expect(try reason { $0.gasLimit += $0.gasLimit / 1024 } == .header(.brokenRule(.gasLimit)))
        #expect(try reason { $0.withdrawalsRoot = .emptyTrieRoot } == .header(.brokenRule(.forkFields)))
        let future = ImportError.Reason.header(.futureBlock(until: fixture.now + .seconds(9)))
        #expect(try reason { $0.timestamp = fixture.now.unixSeconds + 9 } == future)
        #expect(try reason { $0.timestamp -= 1 } == .header(.brokenRule(.timestamp)))
        #expect(try reason { _ in } == nil)
    }

    @Test("an orphan block's author is plausible with f + 1 seals")
    func plausibleAuthor() throws {
        let fixture = try QBFTFixture(validators: 4)
        let (block, head) = (try fixture.block(by: fixture.address(0)), try fixture.head())
        func author(_ sealers: [PrivateKey]) throws -> Address? {
            let header = try fixture.sealed(block, by: sealers).header
            return fixture.rules.plausibleAuthor(of: header, head: head, chain: fixture.chain)
        }
        let keys = fixture.keys
        #expect(try author([keys[1], keys[2]]) == fixture.address(0))
        #expect(try author([keys[1]]) == nil && author([keys[1], keys[1]]) == nil)
        #expect(try author([keys[1], QBFTFixture.key(99)]) == nil)
        #expect(try author(keys + keys + [keys[0]]) == nil, "each seal costs a signature recovery")
    }

    /// Adds a block by a validator with a vote, sealed by all.
    private func add(_ fixture: QBFTFixture, _ author: PrivateKey, _ subject: PrivateKey? = nil, adds: Bool = true)
        throws
    {
        let vote = subject.map { BFTExtraData.Vote(recipient: $0.publicKey.address, adds: adds) }
        let validators = try fixture.rules.validators(after: try fixture.head(), chain: fixture.chain).all
        let keys = try (0..<8).map { try QBFTFixture.key($0) }.filter { validators.contains($0.publicKey.address) }
        let block = try fixture.block(by: author.publicKey.address, vote: vote)
        #expect(fixture.add(try fixture.sealed(block, by: keys)) == nil)
    }

    @Test("adding or removing a validator needs more than half of the votes")
    func votes() throws {
        let fixture = try QBFTFixture(validators: 1)
        let keys = try (0..<3).map { try QBFTFixture.key($0) }
        func count() throws -> Int {
            try #require(try fixture.rules.producers(after: try fixture.head(), chain: fixture.chain)).all.count
        }
        try add(fixture, keys[0], keys[1])
        #expect(try count() == 2)
        try add(fixture, keys[0], keys[2])
        try add(fixture, keys[0], keys[2])
        #expect(try count() == 2, "one of two isn't more than half, however often it votes")
        try add(fixture, keys[1], keys[2])
        #expect(try count() == 3)
        try add(fixture, keys[0], keys[1], adds: false)
        // Validator 0 reverses its vote.
        try add(fixture, keys[0], keys[1])
        try add(fixture, keys[2], keys[1], adds: false)
        #expect(try count() == 3)
        try add(fixture, keys[0], keys[1], adds: false)
        #expect(try count() == 2)
    }

    @Test("votes expire with their epoch")
    func epochs() throws {
        let fixture = try QBFTFixture(validators: 2, epoch: 3)
        let new = try QBFTFixture.key(5)
        let (first, second) = (fixture.keys[0], fixture.keys[1])
        try add(fixture, first, new)
        try add(fixture, first)
        try add(fixture, second, new)
        try add(fixture, second, new)
        let tally = try fixture.rules.tally(after: try fixture.head(), chain: fixture.chain)
        #expect(tally.validators.count == 2 && tally.votes.map(\.voter) == [second.publicKey.address])
        #expect(try ValidatorTally(rlp: tally.rlp) == tally)
    }

    @Test("the round timeout doubles up to a limit")
    func timeouts() throws {
        var config = try QBFTFixture(validators: 1).rules.config
        #expect(config.requestTimeout == 2 && config.period == 1)
        #expect((0..<7).map(config.timeout) == [2, 4, 8, 16, 32, 60, 60] && config.timeout(afterFailures: .max) == 60)
        config.requestTimeout = 100
        #expect(config.timeout(afterFailures: 0) == 100 && config.timeout(afterFailures: 9) == 100)
    }

    @Test("a genesis with unsupported features is refused with the reason")
    func unsupportedFeatures() throws {
        var genesis = Genesis.devnet(signers: [])
        QBFT.configure(&genesis, producers: [try QBFTFixture.key(1).publicKey.address], period: 3)
        #expect(QBFT(genesis: genesis, key: nil)?.rules.config.period == 3 && QBFT.validate(genesis: genesis) == nil)
        genesis.config.sections["transitions"] = ConfigSection(others: ["qbft": "[]"])
        #expect(QBFT(genesis: genesis, key: nil) != nil)
        // Besu's key, and a chain that began with IBFT.
        genesis.config.sections["qbft"]?.numbers["xemptyblockperiodseconds"] = 60
        #expect(QBFT(genesis: genesis, key: nil)?.rules.config.emptyPeriod == 60)
        genesis.config.sections["qbft"]?.numbers["startblock"] = 9
        #expect(QBFT(genesis: genesis, key: nil) == nil && QBFT.validate(genesis: genesis)?.contains("another") == true)
        genesis.config.sections["qbft"]?.numbers["startblock"] = 0
        genesis.config.sections["transitions"] = ConfigSection(others: ["qbft": "[{\"block\": 9}]"])
        #expect(
            QBFT(genesis: genesis, key: nil) == nil && QBFT.validate(genesis: genesis)?.contains("transitions") == true)
        genesis.config.sections["transitions"] = nil
        genesis.config.sections["qbft"]?.others["validatorContractAddress"] = "\"0x1\""
        #expect(
            QBFT(genesis: genesis, key: nil) == nil && QBFT.validate(genesis: genesis)?.contains("contract") == true)
        #expect(QBFT.validate(genesis: Genesis.devnet()) == nil && QBFT(genesis: Genesis.devnet(), key: nil) == nil)
    }
}
