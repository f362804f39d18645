import StarlingBlocks
import StarlingEngines
import StarlingEthCrypto
import StarlingPrimitives
import StarlingRLP
import StarlingStorage
import Testing

@Suite("Validators that change")
struct ValidatorEpochsTests {
    /// A chain with epochs of four blocks, in which any validator may make a block, and may vote in it.
    private func chain(
        _ source: ValidatorEpochs.Source, _ change: (inout Genesis) -> Void = { _ in }
    ) throws -> (OwnChainFixture, ValidatorEpochs) {
        var node = try OwnChainFixture(weights: [], change)
        let epochs = ValidatorEpochs(node.validators, length: 4, source: source)
        node.rules.check = { (header, parent, chain) throws(ConsensusError) in
            let sealed = try SealedHeader(header)
            guard try epochs.validators(after: parent, chain: chain).contains(sealed.author) else {
                throw .brokenRule(.elected)
            }
            return try epochs.verified(
                header, author: sealed.author, vote: try? sealed.content(), parent: parent, chain: chain)
        }
        return (node, epochs)
    }

    /// The weights of A, B, C, D and X after a block.
    private func weights(_ node: OwnChainFixture, _ epochs: ValidatorEpochs, after block: ChainHead? = nil) throws
        -> [UInt64]
    {
        let validators = try epochs.validators(after: block ?? node.head(), chain: node.chain)
        return "ABCDX".map { validators.weight(of: CliqueFixture.address($0)) }
    }

    @Test("a schedule applies from the first block of an epoch, unless it leaves nobody")
    func schedule() throws {
        let (node, epochs) = try chain(.schedule { epoch, _ in epoch == 2 ? [:] : [CliqueFixture.address("X"): epoch] })
        for author in "AAA" { try node.grow(by: author) }
        #expect(try weights(node, epochs) == [1, 1, 1, 1, 0])
        try node.grow(by: "A")
        #expect(node.importer.importBlocks([try node.block(by: "A")], now: node.now).failure != nil)
        for author in "XXXX" { try node.grow(by: author) }
        #expect(try weights(node, epochs) == [0, 0, 0, 0, 1])
        for author in "XXXX" { try node.grow(by: author) }
        #expect(try weights(node, epochs) == [0, 0, 0, 0, 3])
    }

    @Test("votes need a quorum within one epoch, and count on their branch only")
    func votes() throws {
        let (node, epochs) = try chain(.votes)
        let vote = ValidatorWeight(account: CliqueFixture.address("X"), weight: 5)
        for author in "AABBCCCD" { try node.grow(by: author, content: vote) }
        #expect(try weights(node, epochs) == [1, 1, 1, 1, 0])
        for author in "AAB" { try node.grow(by: author, content: vote) }
        let parent = try node.head()
        let (with, without) = (try node.grow(by: "C", content: vote), try node.grow(by: "C", on: parent))
        #expect(try weights(node, epochs, after: with) == [1, 1, 1, 1, 5])
        #expect(try weights(node, epochs, after: without) == [1, 1, 1, 1, 0])
    }

    @Test("a contract's list and mapping are read where Solidity keeps them")
    func contract() throws {
        let address = CliqueFixture.address("K")
        // Keccak-256 of slot 0.
        let first = try #require(UInt256("0x290decd9548b62a8d60345a988386fc84ba6bc95484008f6362f93160ef3e563"))
        var storage = [Hash32.zero: UInt256(2).bigEndian]
        for (index, letter) in "BX".enumerated() {
            let word = [UInt8](repeating: 0, count: 12) + CliqueFixture.address(letter).bytes
            storage[(first &+ UInt256(UInt64(index))).bigEndian] = Hash32(word)
            storage[Keccak256.hash(word + UInt256(1).bigEndian.bytes)] = UInt256(UInt64(index + 7)).bigEndian
        }
        let account = GenesisAccount(balance: 1, code: [0], storage: storage)
        let (node, epochs) = try chain(.contract(address)) {
            $0.setAlloc([GenesisAllocation(address: address, account: account)])
        }
        for author in "AAAAX" { try node.grow(by: author) }
        #expect(try weights(node, epochs) == [0, 7, 0, 0, 8])
    }
}
