import StarlingBlocks
import StarlingEngines
import StarlingEthCrypto
import StarlingKeyValue
import StarlingPrimitives
import StarlingRLP
import StarlingSansIO
import StarlingStorage
import Testing

@Suite("Headers of a chain of one's own")
struct OwnHeaderTests {
    private static let impossible: [(HeaderRule, @Sendable (inout Header) -> Void)] = [
        (.timestamp, { $0.timestamp = 999 }), (.timestampRange, { $0.timestamp = .max }),
        (.parent, { $0.number = .max }),
        (.parent, { $0.number = 0 }), (.gasUsed, { $0.gasUsed = .max }), (.gasLimit, { $0.gasLimit *= 2 }),
        (.gasLimitRange, { $0.gasLimit = .max }), (.baseFee, { $0.baseFeePerGas = .max }),
        (.forkFields, { $0.slotNumber = 1 }),
    ]

    @Test("rules that accept anything never see an impossible header", arguments: impossible.indices)
    func refused(index: Int) throws {
        let node = try OwnChainFixture()
        let (rule, change) = Self.impossible[index]
        let (head, good) = (try node.head(), try node.block(by: "A"))
        var header = good.header
        change(&header)
        let (block, reason) = (Block(header: header, body: good.body), ImportError.Reason.header(.brokenRule(rule)))
        #expect(node.importer.importBlocks([block], now: node.now).failure?.error.reason == reason)
        #expect(node.importer.insert(block, known: ImportKnowledge(), now: node.now).failure?.error.reason == reason)
        #expect(throws: reason) { try node.importer.judge(block, known: ImportKnowledge()) }
        #expect(throws: ImportError(number: header.number, hash: block.hash, reason: reason)) {
            try HeaderCheck(header, hash: block.hash, head: head, importer: node.importer, now: node.now).run()
        }
    }

    @Test("nor an impossible one without a parent")
    func orphans() throws {
        let node = try OwnChainFixture()
        func isPlausible(_ change: (inout Header) -> Void) throws -> Bool {
            var header = try node.block(by: "A").header
            header.parentHash = .zero
            change(&header)
            let check = HeaderCheck(
                header, hash: header.hash, head: try node.head(), importer: node.importer, now: node.now)
            return if case .orphan = try check.run() { true } else { false }
        }
        #expect(try isPlausible { $0.number = 1 << 48 })
        #expect(try !isPlausible { $0.number = .max })
        #expect(try !isPlausible { $0.number = 0 })
        #expect(try !isPlausible { $0.timestamp = .max })
        #expect(try !isPlausible { $0.gasUsed = .max })
        #expect(try !isPlausible { $0.gasLimit = .max })
    }

    @Test("the hash covers the content, and not the seals")
    func content() throws {
        let node = try OwnChainFixture()
        let block = try node.block(by: "A", content: UInt64(7))
        let sealed = try SealedHeader(Header(rlp: block.header.rlp))
        #expect(try sealed.content(UInt64.self) == 7 && sealed.isSealedByAuthor)
        #expect(throws: ConsensusError.brokenRule(.content)) { try sealed.content(Hash32.self) }
        #expect(try node.block(by: "A", content: UInt64(8)).hash != block.hash)
        let other = try SealedHeader(block.sealed(by: CliqueFixture.key("B")).header)
        #expect(other.hash == block.hash && !other.isSealedByAuthor && other.sealer == CliqueFixture.address("B"))
        // The content is the last byte.
        var forged = block.header
        forged.extraData[forged.extraData.count - 1] = 8
        #expect(throws: ConsensusError.brokenRule(.sealedForm)) { try SealedHeader(forged) }
    }

    @Test("Ethereum's other fields are empty")
    func form() throws {
        let block = try OwnChainFixture().block(by: "A")
        let changes: [(inout Header) -> Void] = [
            { $0.difficulty = .max }, { $0.nonce = 1 }, { $0.ommersHash = .zero }, { $0.mixHash = .zero },
            { $0.withdrawalsRoot = .zero }, { $0 = block.sealed(round: 1, []).header },
            { $0.extraData = [0xf8, $0.extraData[1] + 1] + $0.extraData.dropFirst(2) + [1] },
        ]
        for change in changes {
            var header = block.header
            change(&header)
            #expect(throws: ConsensusError.self) { try SealedHeader(header) }
        }
    }

    @Test(arguments: [("ABC", true), ("ABCD", true), ("AB", false), ("ABB", false), ("ABCX", false), ("ABCDA", false)])
    func seals(signers: String, isQuorum: Bool) throws {
        let node = try OwnChainFixture()
        let block = try node.block(by: "A")
        let sealed = try SealedHeader(block.sealed(signers.map { CliqueFixture.key($0).sign(block.hash) }).header)
        #expect(sealed.isSealed(byQuorumOf: node.validators) == isQuorum && sealed.sealer == nil)
    }

    @Test func sealsOfDifferentRoundsDoNotAddUp() throws {
        let node = try OwnChainFixture()
        let block = try node.block(by: "A")
        func header(_ rounds: [UInt64]) -> Header {
            let seals = zip("ABC", rounds).map { CliqueFixture.key($0).sign(block.header.sealHash(round: $1)) }
            return block.sealed(round: 2, seals).header
        }
        #expect(try SealedHeader(header([2, 2, 2]), hasRounds: true).isSealed(byQuorumOf: node.validators))
        #expect(try !SealedHeader(header([2, 2, 0]), hasRounds: true).isSealed(byQuorumOf: node.validators))
        #expect(throws: ConsensusError.self) { try SealedHeader(header([2, 2, 2])) }
    }

    @Test("records have types")
    func records() throws {
        let records = Records(MemoryStore(), owner: "test")
        #expect(try records.get(Record<UInt64>("round")) == nil)
        try records.put(Record<UInt64>("round"), 300)
        #expect(try records.get(Record<UInt64>("round")) == 300)
        #expect(throws: StorageError.self) { try records.get(Record<Hash32>("round")) }
    }
}
