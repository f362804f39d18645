import StarlingBlocks
import StarlingEngines
import StarlingEthCrypto
import StarlingExecution
import StarlingKeyValue
import StarlingPrimitives
import StarlingRLP
import StarlingSansIO
import StarlingStorage
import Testing

/// A chain of one's own without network, whose validators are the letters A to D.
struct OwnChainFixture {
    /// Rules that are a closure.
    struct Rules: ConsensusRules {
        var check: @Sendable (Header, ChainHead, ChainStore) throws(ConsensusError) -> VerifiedHeader = {
            header, _, _ in
            VerifiedHeader(author: header.beneficiary)
        }

        func author(of header: Header) -> Address { header.beneficiary }

        func verify(
            _ header: Header, parent: ChainHead, chain: ChainStore, now: Instant
        ) throws(ConsensusError) -> VerifiedHeader { try check(header, parent, chain) }
    }

    let genesis: Genesis
    let validators: GenesisValidators
    let chain = ChainStore(MemoryStore())
    var rules = Rules()
    let now = Instant.distantFuture

    init(weights: [UInt64] = [], _ change: (inout Genesis) -> Void = { _ in }) throws {
        var genesis = Genesis.devnet(timestamp: 1_000)
        let accounts = "ABCD".map(CliqueFixture.address)
        External.configure(&genesis, producers: accounts.sorted(), period: 1)
        let weights = Dictionary(uniqueKeysWithValues: zip(accounts, weights))
        GenesisValidators.setWeights(weights, in: &genesis, title: External.title)
        change(&genesis)
        self.genesis = genesis
        validators = try #require(GenesisValidators(genesis, title: External.title))
        try GenesisState.commit(genesis, into: chain)
    }

    var importer: ChainImporter {
        ChainImporter(chain: chain, config: genesis.config, rules: rules, executor: TransferExecutor())
    }

    func head() throws -> ChainHead { try #require(try chain.head()) }

    /// A sealed block on the head, or on another parent.
    func block(by author: Character, on parent: ChainHead? = nil, content: (any RLPEncodable)? = nil) throws -> Block {
        let parent = try parent ?? head()
        let draft = BlockDraft(
            parent: parent.hash, timestamp: parent.timestamp + 1, author: CliqueFixture.address(author),
            content: content)
        let builder = BlockBuilder(chain: chain, config: genesis.config, executor: TransferExecutor())
        return try builder.build(on: parent, transactions: [], draft: draft).block.sealed(by: CliqueFixture.key(author))
    }

    @discardableResult
    func grow(by author: Character, on parent: ChainHead? = nil, content: (any RLPEncodable)? = nil) throws -> ChainHead
    {
        let outcome = importer.importBlocks([try block(by: author, on: parent, content: content)], now: now)
        #expect(outcome.failure == nil)
        return try #require(outcome.imported.first)
    }
}
