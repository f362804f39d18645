import StarlingBlocks
import StarlingDevP2P
import StarlingEthCrypto
import StarlingEthNode
import StarlingEthWire
import StarlingExecution
import StarlingGenesis
import StarlingGossip
import StarlingKeyValue
import StarlingNodeCore
import StarlingPrimitives
import StarlingSansIO
import StarlingTestKernel
import Testing

/// What a node does about transactions of its peers and of its user.
@Suite("Rules: transactions")
struct TransactionRuleTests {
    private func stage() throws -> Stage {
        var stage = try Stage(Forge.genesis())
        for peer in 1...2 { try stage.join(peer, sharing: [Stage.eth69]) }
        return stage
    }

    @Test("a peer's transaction is checked, kept and passed on")
    func taken() throws {
        var stage = try stage()
        for peer in 1...2 { stage.say(.transactions(EncodedList([try Forge.transfer(0)])), by: peer) }
        stage.run(for: .seconds(1))
        #expect(stage.node.ethNode.status.pendingCount == 1)
        #expect(stage.transactionPoints(of: 1) == 0, "credit comes with the block")
        #expect(stage.jobs == ["check transactions"])
        #expect(!stage.ids(to: 1).contains(.transactions))
        // A third peer that joins later is told of what is in the pool.
        try stage.join(3, sharing: [Stage.eth69])
        stage.run(for: .seconds(1))
        #expect(stage.ids(to: 3).contains(.newPooledTransactionHashes))
    }

    @Test("a transaction that can never be valid is its sender's offence, in the same call; one without funds isn't")
    func refused() throws {
        var stage = try stage()
        stage.say(.transactions(EncodedList([try Forge.transfer(0, chainID: 99)])), by: 1)
        #expect(stage.offences(of: 1) == [.invalidTransaction])
        let poor = LegacyTransaction(nonce: 0, gasPrice: 10_000_000_000, gasLimit: 21_000, to: Address(), value: 1)
            .signed(by: try Stage.key(50), chainID: 7)
        stage.say(.transactions(EncodedList([poor])), by: 2)
        #expect(stage.offences(of: 2).isEmpty && stage.node.ethNode.status.pendingCount == 0)
        #expect(stage.transactionPoints(of: 1) == 0 && stage.transactionPoints(of: 2) == 0)
    }

    @Test("a user is told what became of a transaction: taken, known already, invalid")
    func submitted() throws {
        var stage = try stage()
        let transfer = try Forge.transfer(0)
        stage.submit(transfer, ticket: 1)
        stage.submit(transfer, ticket: 2)
        stage.submit(try Forge.transfer(1, chainID: 99), ticket: 3)
        #expect(try stage.answers[1]?.get() == transfer.hash)
        #expect(stage.answers[2] == .failure(.alreadyKnown))
        #expect(throws: PoolError.self) { try stage.answers[3]?.get() }
        #expect(stage.jobs == ["check transactions"], "only what can't be told at once costs a job")
    }

    @Test("a check against an older head is made again, and only then answered")
    func olderHead() throws {
        let forge = try Forge(Forge.genesis(), blocks: 1, transfers: 1)
        var stage = try Stage(forge.genesis)
        try stage.join(1, sharing: [Stage.eth68])
        stage.holdsJobs = true
        // The block holds it already.
        stage.submit(try Forge.transfer(0), ticket: 1)
        stage.say(.newBlock(forge.blocks[0], totalDifficulty: 3), by: 1)
        while stage.head == 0 {
            let name = try #require(stage.held.map { "\($0.job.name)" }.first { $0 != "check transactions" })
            try stage.complete(name)
        }
        try stage.complete("check transactions")
        #expect(stage.answers.isEmpty)
        try stage.completeAll()
        #expect(throws: PoolError.self) { try stage.answers[1]?.get() }
        #expect(stage.answers.count == 1 && stage.node.ethNode.status.pendingCount == 0)
    }

    @Test("transactions that the chain has are no offence, even if the node has restarted since their block")
    func minedBeforeARestart() throws {
        let (genesis, store) = (try Forge.genesis(), MemoryStore())
        let forge = try Forge(genesis, blocks: 1, transfers: 1_100)
        var first = try Stage(genesis, store: store)
        try first.join(1, sharing: [Stage.eth68])
        first.push(forge, by: 1)
        var stage = try Stage(genesis, store: store)
        try stage.join(1, sharing: [Stage.eth69], head: forge.heads[0])
        stage.say(.transactions(EncodedList(forge.blocks[0].transactions)), by: 1)
        #expect(stage.head == 1 && forge.blocks[0].transactions.count == 1_100 && stage.offences(of: 1).isEmpty)
    }

    @Test("reading from a peer pauses while half of its share waits for validation")
    func backpressure() throws {
        var stage = try Stage(Forge.genesis())
        try stage.join(1, sharing: [Stage.eth69])
        stage.holdsJobs = true
        stage.say(.transactions(EncodedList(try (0..<2_501).map { try Forge.transfer($0) })), by: 1)
        #expect(stage.paused == [Stage.connection(1)])
        try stage.completeAll()
        #expect(stage.paused.isEmpty && stage.node.ethNode.status.pendingCount == 2_501)
    }

    @Test("a blob transaction is rejected on a chain whose blocks never have one")
    func blobsOnClique() throws {
        var genesis = try Forge.genesis()
        genesis.begin(with: .cancun)
        var stage = try Stage(genesis) { $0.chain.executor = EVMExecutor() }
        let blob = BlobTransaction(
            chainID: 7, nonce: 0, maxPriorityFeePerGas: 1, maxFeePerGas: 10_000_000_000, gasLimit: 21_000,
            to: Address(),
            maxFeePerBlobGas: 1, blobHashes: [BlobSidecar.versionedHash(of: [0])])
        stage.submit(blob.signed(by: try Forge.signer()), ticket: 0)
        #expect(stage.answers[0] == .failure(.notExecutable(.unsupportedType(.blob))))
    }
}
