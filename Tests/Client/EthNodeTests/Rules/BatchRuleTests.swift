import StarlingBlocks
import StarlingDevP2P
import StarlingEthCrypto
import StarlingEthNode
import StarlingEthWire
import StarlingGossip
import StarlingNodeCore
import StarlingPrimitives
import StarlingRLP
import StarlingStorage
import StarlingTestKernel
import Synchronization
import Testing

/// What a node does about many transactions at once.
@Suite("Rules: batches of transactions")
struct BatchRuleTests {
    private final class Replies: Sendable {
        let all = Mutex<[Submission.Results?]>([])
        var values: [Submission.Results?] { all.withLock { $0 } }

        func batch(_ transactions: [Transaction]) -> NodeInput {
            let receiver = ReplyTo<Submission.Results?> { results in self.all.withLock { $0.append(results) } }
            return .chain(.submit(Submission(batch: transactions.map { PooledTransaction($0) }, receiver)))
        }
    }

    private static func transfer(by key: PrivateKey, value: UInt256 = 1) -> Transaction {
        LegacyTransaction(nonce: 0, gasPrice: 10_000_000_000, gasLimit: 21_000, to: Address(), value: value)
            .signed(by: key, chainID: 7)
    }

    /// The same transaction with the other `s` that fits its `r`, which accounts may not use (EIP-2).
    private static func withHighS(_ transaction: Transaction) throws -> Transaction {
        let order = try #require(UInt256("0xfffffffffffffffffffffffffffffffebaaedce6af48a03bbfd25e8cd0364141"))
        var reader = RLPReader(transaction.encoded[...])
        var fields = try reader.readList()
        let first = try (0..<6).map { _ in try fields.readRaw() }
        let (v, r, s) = try (fields.read(UInt64.self), fields.read(UInt256.self), fields.read(UInt256.self))
        var writer = RLPWriter()
        writer.list { list in
            for field in first { list.writeRaw(field) }
            list.write(v % 2 == 0 ? v - 1 : v + 1)
            list.write(r)
            list.write(order &- s)
        }
        return try Transaction(encoded: writer.bytes)
    }

    @Test("a small batch is one job, with the results that its transactions have one after the other")
    func asOneByOne() throws {
        let transfers = try (0..<12).map { try Forge.transfer($0) }
        let odd = [
            transfers[1], try Forge.transfer(12, chainID: 99), try Self.withHighS(transfers[5]),
            Self.transfer(by: try Stage.key(50)), Self.transfer(by: try Forge.signer(), value: 2),
        ]
        let all = transfers[..<4] + odd + transfers[4...]
        var (single, together, replies) = (try Stage(Forge.genesis()), try Stage(Forge.genesis()), Replies())
        for (ticket, transaction) in zip(0..., all) { single.submit(transaction, ticket: UInt64(ticket)) }
        together.handle(replies.batch(Array(all)))
        let expected = single.answers.sorted { $0.key < $1.key }.map(\.value)
        #expect(replies.values == [expected])
        #expect(expected.compactMap { try? $0.get() } == transfers.map(\.hash))
        #expect(expected[6] == .failure(.invalid(.invalidSignature)))
        #expect(together.jobs == ["check transactions"])
    }

    @Test("two jobs share a large batch of the user, whichever ends first, and not that of a peer")
    func twoJobs() throws {
        let transfers = try (0..<100).map { try Forge.transfer($0) }
        var (stage, replies) = (try Stage(Forge.genesis()) { $0.chain.pool.maxQueuedPerSender = 1 }, Replies())
        stage.holdsJobs = true
        stage.handle(replies.batch(transfers))
        #expect(stage.jobs == ["check transactions", "check transactions"])
        try stage.completeLast()
        try stage.completeAll()
        #expect(replies.values == [transfers.map { .success($0.hash) }])
        var other = try Self.stageWithAPeer()
        other.clear()
        other.say(.transactions(EncodedList(transfers)), by: 1)
        #expect(other.jobs == ["check transactions"])
    }

    @Test("the transaction messages of one tick share a job")
    func oneTick() throws {
        var stage = try Self.stageWithAPeer()
        stage.clear()
        stage.say(try (0..<3).map { .transactions(EncodedList([try Forge.transfer($0)])) }, by: 1)
        #expect(stage.jobs == ["check transactions"])
        #expect(stage.node.ethNode.candidates.count == 3)
    }

    @Test("batches leave room for single transactions, and get no results from a node that stops")
    func room() throws {
        var (stage, replies) = (try Stage(Forge.genesis()), Replies())
        stage.holdsJobs = true
        let batch = [Transaction](repeating: try Forge.transfer(0), count: 5_000)
        for _ in 0..<2 { stage.handle(replies.batch(batch)) }
        #expect(replies.values == [nil])
        stage.submit(try Forge.transfer(1), ticket: 1)
        #expect(stage.answers.isEmpty)
        stage.handle(.stop)
        #expect(replies.values == [nil, nil])
    }

    /// A block with three transfers, and a longer branch without them.
    private static func branches() throws -> (first: Forge, rival: Forge) {
        let genesis = try Forge.genesis()
        return (try Forge(genesis, blocks: 1, transfers: 3), try Forge(genesis, blocks: 2, vanity: "rival"))
    }

    private static func stageWithAPeer() throws -> Stage {
        var stage = try Stage(Forge.genesis())
        try stage.join(1, sharing: [Stage.eth68])
        return stage
    }

    @Test("a reorganization costs the pool no transaction, however many wait for those that return")
    func reorganization() throws {
        let (first, rival) = try Self.branches()
        var stage = try Self.stageWithAPeer()
        let count = PoolLimits().maxQueued + 10
        stage.handle(Replies().batch(try (0..<UInt64(count)).map { try Forge.transfer($0) }))
        stage.push(first, by: 1)
        #expect(stage.node.ethNode.status.pendingCount == count - 3)
        stage.push(rival, by: 1)
        #expect(stage.head == 2 && stage.node.ethNode.status.pendingCount == count)
    }

    @Test("transactions of an abandoned block come back although their sender has filled its share since")
    func reorganizationWithAFullShare() throws {
        let (first, rival) = try Self.branches()
        var stage = try Self.stageWithAPeer()
        stage.push(first, by: 1)
        let share = PoolLimits().maxPerSender
        stage.handle(Replies().batch(try (3..<UInt64(3 + share)).map { try Forge.transfer($0) }))
        stage.push(rival, by: 1)
        #expect(stage.head == 2 && stage.node.ethNode.status.pendingCount == 3 + share)
    }

    @Test("transactions of an abandoned block come back although their sender has sent again during the reorganization")
    func senderDuringAReorganization() throws {
        let (first, rival) = try Self.branches()
        var stage = try Self.stageWithAPeer()
        stage.push(first, by: 1)
        stage.say(.newBlock(rival.blocks[0], totalDifficulty: rival.heads[0].totalDifficulty), by: 1)
        try #require(stage.node.ethNode.status.head.hash == first.blocks[0].hash)
        stage.holdsJobs = true
        stage.say(.newBlock(rival.blocks[1], totalDifficulty: rival.heads[1].totalDifficulty), by: 1)
        try stage.complete("check a block")
        stage.submit(try Forge.transfer(3), ticket: 0)
        try stage.complete("check transactions")
        try #require(stage.head == 1)
        try stage.completeAll()
        #expect(stage.head == 2 && stage.node.ethNode.status.pendingCount == 4)
    }

    @Test(
        "a pool with too many senders to read them all after a block learns of the accounts that the block has changed")
    func manySenders() throws {
        let keys =
            try (0..<1_030).map { try PrivateKey(Keccak256.hash(Array("sender \($0)".utf8)).bytes) } + [Forge.signer()]
        var genesis = try Forge.genesis()
        let funds = GenesisAccount(balance: 1_000_000_000_000_000_000)
        genesis.setAlloc(keys.map { GenesisAllocation(address: $0.publicKey.address, account: funds) })
        // The block has another transaction with the signer's nonce.
        let forge = try Forge(genesis, blocks: 1, transfers: 1)
        var stage = try Stage(genesis)
        try stage.join(1, sharing: [Stage.eth68])
        stage.handle(Replies().batch(keys.map { Self.transfer(by: $0, value: 2) }))
        #expect(stage.node.ethNode.status.pendingCount == keys.count)
        stage.say(.newBlock(forge.blocks[0], totalDifficulty: 3), by: 1)
        #expect(stage.head == 1 && stage.node.ethNode.status.pendingCount == keys.count - 1)
    }
}
