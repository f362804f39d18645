import StarlingBlocks
import StarlingDevP2P
import StarlingEthCrypto
import StarlingEthWire
import StarlingGossip
import StarlingNodeCore
import StarlingPrimitives
import StarlingRLP
import StarlingSansIO
import StarlingTestKernel
import Testing

@testable import StarlingEthNode

/// The user sends from the signer's account; a peer brings the transactions of others, which pay more.
@Suite("Rules: the user's transactions in a full pool")
struct FullPoolRuleTests {
    private let others: [PrivateKey]
    private var genesis: Genesis

    init() throws {
        others = try (10..<14).map(Stage.key)
        genesis = try Forge.genesis()
        let funds = GenesisAccount(balance: 1_000_000_000_000_000_000)
        genesis.setAlloc(
            try (others + [Forge.signer()]).map { GenesisAllocation(address: $0.publicKey.address, account: funds) })
    }

    private var dear: [Transaction] {
        others.map {
            LegacyTransaction(nonce: 0, gasPrice: 20_000_000_000, gasLimit: 21_000, to: Address(), value: 1)
                .signed(by: $0, chainID: 7)
        }
    }

    /// A node whose pool has four slots.
    private func stage() throws -> Stage {
        var stage = try Stage(genesis) { $0.chain.pool.maxCount = 4 }
        try stage.join(1, sharing: [Stage.eth68])
        return stage
    }

    private func nonce(_ stage: Stage) throws -> UInt64? {
        stage.node.ethNode.transactionPool.nextNonce(of: try Forge.signer().publicKey.address)
    }

    @Test("evicted ones enter the pool again when a block has made room, unless a peer has brought them")
    func evicted() throws {
        let own = try (0..<3).map { try Forge.transfer($0) }
        for isUser in [true, false] {
            var stage = try stage()
            for (index, transaction) in own.enumerated() where isUser {
                stage.submit(transaction, ticket: UInt64(index))
            }
            stage.say(.transactions(EncodedList(own + dear)), by: 1)
            #expect(try nonce(stage) == nil)
            #expect(own.map { PoolView(of: stage.node.ethNode).keeps($0.hash) } == [isUser, isUser, isUser])
            let forge = try Forge(genesis, blocks: 1, including: dear)
            stage.push(forge, by: 1)
            #expect(try stage.head == 1 && nonce(stage) == (isUser ? 3 : nil))
        }
    }

    @Test("those of an abandoned block wait for room, and come back in the order of their nonces")
    func abandoned() throws {
        let first = try Forge(genesis, blocks: 1, transfers: 3)
        let rival = try Forge(genesis, blocks: 2, vanity: "rival")
        var stage = try stage()
        for nonce: UInt64 in 0..<3 { stage.submit(try Forge.transfer(nonce), ticket: nonce) }
        stage.push(first, by: 1)
        stage.say(.transactions(EncodedList(dear)), by: 1)
        stage.push(rival, by: 1)
        #expect(try stage.head == 2 && nonce(stage) == nil)
        let last = try Forge(genesis, blocks: 4, vanity: "last", including: Array(dear[..<2]))
        stage.push(last, by: 1)
        #expect(try stage.head == 4 && nonce(stage) == 2)
        #expect(PoolView(of: stage.node.ethNode).keeps(try Forge.transfer(2).hash))
    }

    @Test("one whose nonce the user has taken for another transaction is forgotten")
    func superseded() throws {
        var stage = try stage()
        let old = try Forge.transfer(0)
        stage.submit(old, ticket: 0)
        stage.say(.transactions(EncodedList(dear)), by: 1)
        let new = LegacyTransaction(nonce: 0, gasPrice: 30_000_000_000, gasLimit: 21_000, to: Address(), value: 2)
            .signed(by: try Forge.signer(), chainID: 7)
        stage.submit(new, ticket: 1)
        stage.push(try Forge(genesis, blocks: 1), by: 1)
        #expect([old, new].map { PoolView(of: stage.node.ethNode).keeps($0.hash) } == [false, true])
    }

    @Test("a peer's evicted transactions are fetched again when a block has made room")
    func fetchedAgain() throws {
        var stage = try stage()
        let evicted = try (0..<2).map { try Forge.transfer($0) }
        stage.say(.transactions(EncodedList(evicted + dear)), by: 1)
        stage.run(for: .seconds(2))
        #expect(!stage.ids(to: 1).contains(.getPooledTransactions))
        stage.push(try Forge(genesis, blocks: 1, including: dear), by: 1)
        stage.run(for: .milliseconds(300))
        let requested = stage.eth(to: 1).flatMap {
            if case .getPooledTransactions(_, let hashes) = $0 { hashes } else { [Hash32]() }
        }
        #expect(requested == evicted.map(\.hash))
    }

    @Test("after a restart, those that the pool refuses are parked, and mined ones are kept for a reorganization")
    func restored() throws {
        var stage = try stage()
        stage.push(try Forge(genesis, blocks: 1, transfers: 1), by: 1)
        stage.say(.transactions(EncodedList(dear)), by: 1)
        let own = try (0..<3).map { try Forge.transfer($0) }
        let batch = Submission(batch: own.map { PooledTransaction($0) }, isRestored: true, ReplyTo { _ in })
        stage.handle(.chain(.submit(batch)))
        let view = PoolView(of: stage.node.ethNode)
        #expect(own.map(\.hash).allSatisfy(view.keeps) && view.parked.count == 2)
        #expect(try view.nextNonce(of: Forge.signer().publicKey.address) == 3)
    }

    @Test("one whose nonce a block uses for another transaction is reported as replaced by that")
    func replacedInABlock() throws {
        var stage = try stage()
        let own = LegacyTransaction(nonce: 0, gasPrice: 30_000_000_000, gasLimit: 21_000, to: Address(), value: 2)
            .signed(by: try Forge.signer(), chainID: 7)
        stage.submit(own, ticket: 0)
        stage.push(try Forge(genesis, blocks: 1, transfers: 1), by: 1)
        let reported = stage.events.compactMap { $0.event(of: LocalTransactionReport.self) }.flatMap(\.outcomes)
        #expect(try reported.map(\.status) == [.replaced(by: Forge.transfer(0).hash)])
    }
}
