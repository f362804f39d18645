import StarlingBlocks
import StarlingEngines
import StarlingExecution
import StarlingGenesis
import StarlingKeyValue
import StarlingPrimitives
import StarlingRLP
import StarlingSansIO
import StarlingStorage
import StarlingTestVectors
import Testing

/// Chains of other clients, with contracts and all forks, from their first block on.
@Suite("Chains of other clients", .enabled(if: TestVectors.isPresent, "no vectors"))
struct ImportTests {
    private struct Fixture {
        let importer: ChainImporter
        var blocks: [Block] = []

        init(_ chain: ChainVectorTests.Chain, executor: (any BlockExecutor)? = nil) throws {
            let genesis = try GenesisFile.parse(try TestVectors.data(chain.genesis), file: chain.genesis).genesis
            let store = ChainStore(MemoryStore())
            try GenesisState.commit(genesis, into: store)
            var rules = FollowRules(genesis.config)
            rules.acceptsAnyChain = true
            importer = ChainImporter(chain: store, config: genesis.config, rules: rules, executor: executor)
            var reader = RLPReader(try TestVectors.data(chain.blocks))
            while !reader.isAtEnd {
                let block = try Block(from: &reader)
                if block.number > 0 { blocks.append(block) }
            }
        }
    }

    private let now = Instant(unixSeconds: 2_000_000_000)

    @Test("they are executed, to the roots that their headers have", arguments: ChainVectorTests.chains)
    func everyBlockIsExecuted(_ chain: ChainVectorTests.Chain) throws {
        let fixture = try Fixture(chain, executor: EVMExecutor())
        let outcome = fixture.importer.importBlocks(fixture.blocks, now: now)
        #expect(outcome.failure == nil && outcome.newHead?.number == UInt64(chain.count), "\(outcome.failure as Any)")
    }

    @Test("they are kept without an executor, too", arguments: ChainVectorTests.chains)
    func everyBlockIsKept(_ chain: ChainVectorTests.Chain) throws {
        let fixture = try Fixture(chain)
        let outcome = fixture.importer.importBlocks(fixture.blocks, now: now)
        #expect(outcome.failure == nil && outcome.newHead?.number == UInt64(chain.count))
        let store = fixture.importer.chain
        let last = try #require(fixture.blocks.last)
        #expect(try store.block(last.hash) == last)
        #expect(try store.receipts(last.hash) == nil, "nothing was executed")
        let transaction = try #require(fixture.blocks.last { !$0.transactions.isEmpty }?.transactions.first)
        #expect(try store.transactionLocation(transaction.hash) != nil)
    }

    /// They have no transactions yet, but rewards and 1,200 ommers.
    @Test("the first 6,143 blocks of Mainnet") func mainnetBegins() throws {
        let genesis = try NetworkDefinition.named("mainnet").genesis
        let store = ChainStore(MemoryStore())
        try GenesisState.commit(genesis, into: store)
        var rules = FollowRules(genesis.config)
        rules.acceptsAnyChain = true
        var headers = RLPReader(try TestVectors.data("05-mainnet-samples/mainnet-headers-0-6143.rlp.gz"))
        var bodies = RLPReader(try TestVectors.data("05-mainnet-samples/mainnet-bodies-0-6143.rlp.gz"))
        var blocks: [Block] = []
        while !headers.isAtEnd {
            let header = try Header(from: &headers)
            let body = try BlockBody(from: &bodies)
            if header.number > 0 { blocks.append(Block(header: header, body: body)) }
        }
        let importer = ChainImporter(chain: store, config: genesis.config, rules: rules, executor: EVMExecutor())
        let outcome = importer.importBlocks(blocks, now: now)
        #expect(outcome.failure == nil && outcome.newHead?.number == 6_143, "\(outcome.failure as Any)")
    }

    @Test func aWrongBlobGasIsNoticed() throws {
        let fixture = try Fixture(ChainVectorTests.chains[1])
        let index = try #require(fixture.blocks.lastIndex { $0.header.excessBlobGas != nil })
        #expect(fixture.importer.importBlocks(Array(fixture.blocks[..<index]), now: now).failure == nil)
        var header = fixture.blocks[index].header
        header.excessBlobGas = (header.excessBlobGas ?? 0) + 1
        let false_ = Block(header: header, body: fixture.blocks[index].body)
        let reason = fixture.importer.importBlocks([false_], now: now).failure?.error.reason
        #expect(reason == .header(.brokenRule(.blobGas)))
    }
}
