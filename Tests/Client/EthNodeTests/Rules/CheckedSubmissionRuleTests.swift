import StarlingBlocks
import StarlingDevP2P
import StarlingEthCrypto
import StarlingEthNode
import StarlingEthWire
import StarlingGossip
import StarlingNodeCore
import StarlingPrimitives
import StarlingSansIO
import StarlingTestKernel
import Synchronization
import Testing

@Suite("Rules: transactions that were checked outside the node")
struct CheckedSubmissionRuleTests {
    private final class Client: Sendable {
        private let checker: SubmissionChecker
        private let all = Mutex<[Result<Hash32, PoolError>?]>([])
        var results: [Result<Hash32, PoolError>?] { all.withLock { $0 } }

        init(of stage: Stage) {
            let node = stage.node.ethNode
            checker = SubmissionChecker(store: node.chainStore, configuration: node.configuration)
        }

        func check(_ transaction: Transaction) -> Submission.Check? {
            checker.check(PooledTransaction(transaction), unixTime: Stage.start.unixSeconds)
        }

        func input(_ check: Submission.Check?) throws -> NodeInput {
            let receiver = ReplyTo<Result<Hash32, PoolError>?> { result in self.all.withLock { $0.append(result) } }
            return .chain(.submit(Submission(checked: try #require(check), receiver)))
        }
    }

    private static func transfer(by key: PrivateKey, price: UInt256 = 10_000_000_000, value: UInt256) -> Transaction {
        LegacyTransaction(nonce: 0, gasPrice: price, gasLimit: 21_000, to: Address(), value: value)
            .signed(by: key, chainID: 7)
    }

    @Test("they need no job, and have the same results as other submissions")
    func sameResults() throws {
        let all = try [
            Forge.transfer(0), Forge.transfer(0), Forge.transfer(2), Forge.transfer(3, chainID: 99),
            Self.transfer(by: Stage.key(50), value: 1), Self.transfer(by: Forge.signer(), value: 2),
            Self.transfer(by: Forge.signer(), price: 20_000_000_000, value: 2),
        ]
        var (usual, checked) = (try Stage(Forge.genesis()), try Stage(Forge.genesis()))
        let client = Client(of: checked)
        var expected: [Result<Hash32, PoolError>?] = []
        for (ticket, transaction) in zip(UInt64(0)..., all) {
            usual.submit(transaction, ticket: ticket)
            guard let check = client.check(transaction) else {
                #expect(throws: PoolError.self) { try usual.answers[ticket]?.get() }
                continue
            }
            checked.handle(try client.input(check))
            expected.append(usual.answers[ticket])
        }
        #expect(client.results == expected)
        #expect(client.results.compactMap { try? $0?.get() } == [all[0].hash, all[2].hash, all[6].hash])
        #expect(checked.jobs.isEmpty)
    }

    @Test("a check for an older head is repeated")
    func olderHead() throws {
        let forge = try Forge(Forge.genesis(), blocks: 1, transfers: 1)
        var stage = try Stage(forge.genesis)
        try stage.join(1, sharing: [Stage.eth68])
        let client = Client(of: stage)
        let check = client.check(try Forge.transfer(0))
        stage.say(.newBlock(forge.blocks[0], totalDifficulty: 3), by: 1)
        try #require(stage.head == 1)
        stage.handle(try client.input(check))
        #expect(client.results == [.failure(.nonceTooLow(next: 1, found: 0))])
        #expect(client.check(try Forge.transfer(1))?.head == forge.blocks[0].hash)
    }

    @Test("a check for another fork is repeated")
    func otherFork() throws {
        var stage = try Stage(Forge.genesis())
        let (client, transfer) = (Client(of: stage), try Forge.transfer(0))
        let check = try #require(client.check(transfer))
        stage.handle(try client.input(Submission.Check(check.candidate, head: check.head, fork: .frontier)))
        #expect(stage.jobs == ["check transactions"])
        #expect(client.results == [.success(transfer.hash)])
    }

    @Test("they don't overtake earlier submissions")
    func order() throws {
        var stage = try Stage(Forge.genesis())
        let (client, first) = (Client(of: stage), try Forge.transfer(0))
        stage.holdsJobs = true
        stage.submit(first, ticket: 1)
        stage.handle(try client.input(client.check(Self.transfer(by: Forge.signer(), value: 2))))
        #expect(client.results.isEmpty)
        try stage.completeAll()
        #expect(stage.answers[1] == .success(first.hash))
        #expect(client.results.count == 1)
        #expect(throws: PoolError.self) { try client.results.first??.get() }
    }
}
