import ArgumentParser
import Foundation
import StarlingBlocks
import StarlingCommandSupport
import StarlingEngines
import StarlingEthCrypto
import StarlingExecution
import StarlingGenesis
import StarlingJSONRPC
import StarlingLab
import StarlingNodeRPC
import StarlingPrimitives
import StarlingScenarios
import Synchronization
import Testing

@testable import StarlingCluster
@testable import StarlingLabCommands

@Suite("A load: who sends what, what is sent again, and what counts as included")
struct LoadTests {
    static func plan(_ mix: String = "transfer", rate: Double = 100, nodes: Int = 3) throws -> LoadPlan {
        LoadPlan(
            nodes: (0..<nodes).compactMap { URL(string: "http://127.0.0.1:1/\($0)") }, rate: rate,
            mix: try LoadMix(mix),
            duration: .seconds(10))
    }

    static func outbox() throws -> LoadOutbox {
        let plan = try plan()
        var (signer, outbox) = (LoadSigner(plan, plan.shares[0], LoadChain(id: 1, baseFee: 7)), LoadOutbox())
        for _ in 0..<8 { outbox.add(signer.next()) }
        return outbox
    }

    static func hash(_ name: String) -> Hash32 { Keccak256.hash(name.utf8) }

    /// A block's name is its parent's and a letter.
    static func block(_ name: String, _ transactions: String...) -> LoadLedger.Block {
        .init(
            hash: hash(name), parent: hash(String(name.dropLast())), number: UInt64(name.count),
            transactions: transactions.map(hash))
    }

    @Test(arguments: [0.01, 0.7, 33.3, 5_000], ["transfer", "transfer=7,contract=2,blob"])
    func sharesAddUpToThePlan(_ rate: Double, _ mix: String) throws {
        let plan = try Self.plan(mix, rate: rate)
        #expect(plan.shares.map { $0.due(at: 10) }.reduce(0, +) == plan.count)
        #expect(abs(plan.shares.map { $0.due(at: 5) }.reduce(0, +) - plan.count / 2) <= 2)
        #expect(plan.shares.allSatisfy { Set($0.kinds.map { $0 == .blob }).count == 1 })
        if rate > 1 { #expect(Set(plan.shares.map(\.node)) == [0, 1, 2]) }
    }

    @Test(arguments: ["", "swap", "transfer,", "blob=0", "blob=x", "blob=1001", "blob,blob"])
    func wrongMixesAreRefused(_ text: String) { #expect(throws: ClusterError.self) { try LoadMix(text) } }

    @Test(arguments: [0, -1, Double.nan, .infinity, 1e7])
    func wrongRatesAreRefused(_ rate: Double) {
        #expect(throws: ClusterError.self) { try Self.plan(rate: rate).check() }
    }

    @Test(arguments: [Fork.byzantium, .london, .osaka, .amsterdam], [0, 1_000])
    func eachKindHasEnoughGasAndTokensGoToNewHolders(_ fork: Fork, dataBytes: Int) throws {
        var genesis = Genesis.devnet()
        genesis.begin(with: fork)
        var plan = try Self.plan("transfer,contract,token")
        plan.dataBytes = dataBytes
        var state = WorldState()
        for key in plan.keys { try state.add(10_000_000_000_000_000_000, to: key.publicKey.address) }
        let chain = LoadChain(
            id: genesis.config.chainID, baseFee: fork >= .london ? 7 : nil, hasStateGas: fork >= .amsterdam)
        let context = BlockContext(number: 1, timestamp: 1, gasLimit: 30_000_000, baseFee: chain.baseFee, author: .zero)
        var signer = LoadSigner(plan, plan.shares[0], chain)
        var transfers: [Log] = []
        for _ in 0..<12 {
            let transaction = try RecoveredTransaction(recovering: signer.next().transaction)
            let receipt = try EVMExecutor().apply(
                transaction, on: &state, in: context, gasUsed: 0, config: genesis.config)
            #expect(receipt.status == .succeeded)
            transfers += receipt.logs.filter { $0.topics.count == 3 && $0.address == transaction.transaction.to }
        }
        try #require(Set(transfers.map { $0.topics[2] }).count == 3)

        let key = plan.shares[0].key
        func call(_ data: [UInt8], by sender: Address) throws -> TransactionResult.Ending {
            let call = LegacyTransaction(nonce: 0, gasPrice: 0, gasLimit: 200_000, to: transfers[0].address, data: data)
            var options = EVMExecutor.Options()
            options.isDryRun = true
            return try EVMExecutor().execute(
                RecoveredTransaction(call.signed(by: key, chainID: chain.id), sender: sender), on: &state, in: context,
                config: genesis.config, options: options
            ).ending
        }
        let balanceOf = Keccak256.hash("balanceOf(address)".utf8).bytes.prefix(4)
        var balances: [(Hash32, UInt64)] = transfers.map { ($0.topics[2], 1) }
        balances.append((transfers[0].topics[1], UInt64.max - 3))
        for (holder, balance) in balances {
            #expect(try call(balanceOf + holder.bytes, by: .zero) == .returned(UInt256(balance).bigEndian.bytes))
        }
        #expect(try call(LoadToken.transfer(to: key.publicKey.address), by: .zero) == .reverted([]))
    }

    @Test func onlyWhatIsNotAcknowledgedIsSentAgain() throws {
        typealias Outcomes = [LoadOutbox.Outcome]
        let (full, low) = (LoadOutbox.Outcome.refused("txpool is full"), LoadOutbox.Outcome.refused("nonce too low"))
        let rounds: [(due: Int?, nonces: [UInt64], responses: Outcomes, meaning: Outcomes)] = [
            // Somebody else has used nonce 0.
            (
                4, [0, 1, 2, 3], [low, .unanswered, .refused("request timed out"), .accepted],
                [low, .unanswered, .unanswered, .accepted]
            ),
            // After a failure, one at a time. The first attempt is in a block.
            (6, [1], [.refused("nonce too low: next nonce 2")], [.accepted]),
            (6, [2, 4], [.refused("txpool is full: try again"), .accepted], [full, .accepted]),
            // After the end the gap is closed, and nothing new is sent.
            (nil, [2], [.refused("already known")], [.accepted]),
            (nil, [], [], []),
        ]
        var outbox = try Self.outbox()
        for round in rounds {
            try #require(outbox.batch(due: round.due).map(\.transaction.nonce) == round.nonces)
            #expect(outbox.received(round.responses) == round.meaning)
        }
    }

    @Test func onlyTheFinalChainCounts() {
        var ledger = LoadLedger()
        let hashes = ["x", "y", "z"].map(Self.hash)
        ledger.sending(hashes, to: 0, at: 1)
        ledger.received([.accepted, .accepted, .refused("full")], for: hashes)
        ledger.sending([hashes[2]], to: 0, at: 2)
        ledger.received([.refused("full")], for: [hashes[2]])
        ledger.saw([Self.block("aa", "y"), Self.block("a", "x", "foreign")], at: 0, time: 2)
        #expect(ledger.isComplete)
        // Most nodes have another branch, though a shorter one.
        for node in [1, 2] { ledger.saw([Self.block("b", "x")], at: node, time: 3) }
        #expect(!ledger.isComplete && !ledger.report.agreed)
        #expect(ledger.report.lostHashes == ["\(hashes[1])"])
        // A node that is only behind is on the same chain.
        ledger.saw([Self.block("bb", "y")], at: 1, time: 8)
        #expect(ledger.report.lost == 0 && !ledger.isComplete)
        ledger.saw([Self.block("bb")], at: 2, time: 9)
        ledger.missed(0)
        let report = ledger.report
        #expect(ledger.isComplete && report.agreed)
        #expect([report.sent, report.acknowledged, report.included] == [3, 2, 2] && report.refused == ["full": 1])
        #expect(report.inclusion?.p50 == 2 && report.inclusion?.p99 == 7)
    }

    @Test func aForkFailsTheRunEvenIfNoTransactionIsLost() {
        var ledger = LoadLedger()
        ledger.sending([Self.hash("x")], to: 0, at: 1)
        ledger.received([.accepted], for: [Self.hash("x")])
        ledger.saw([Self.block("a", "x")], at: 0, time: 2)
        ledger.saw([Self.block("aaa"), Self.block("aa")], at: 1, time: 3)
        #expect(ledger.isComplete && LoadCommand.status(ledger.report) == .success)
        ledger.saw([Self.block("ab")], at: 2, time: 3)
        #expect(!ledger.isComplete && !ledger.report.agreed && LoadCommand.status(ledger.report) == .failure)
    }

    @Test func onlyFailuresInTheFinalChainCount() {
        var ledger = LoadLedger()
        ledger.needsReceipts = true
        ledger.sending([Self.hash("x")], to: 0, at: 1)
        ledger.received([.accepted], for: [Self.hash("x")])
        ledger.saw([Self.block("a", "x")], at: 0, time: 2)
        #expect(!ledger.isComplete)
        #expect(ledger.report.unchecked == 1)
        ledger.checked(Self.hash("a"), failed: 1)
        #expect(ledger.isComplete)
        #expect(ledger.report.failed == 1)
        ledger.saw([Self.block("b", "x")], at: 0, time: 3)
        #expect(ledger.nextUnchecked?.block == Self.hash("b"))
        #expect(ledger.report.failed == 0)
    }

    @Test func theStatusTellsLossFromRefusal() {
        #expect(LoadCommand.status(LoadReport(planned: 2, acknowledged: 2, included: 2, failed: 1)) == .failure)
        #expect(LoadCommand.status(LoadReport(planned: 2, acknowledged: 2, included: 2, unchecked: 1)) == .partial)
        #expect(LoadCommand.status(LoadReport(planned: 2, acknowledged: 2, included: 2)) == .success)
        #expect(LoadCommand.status(LoadReport(planned: 2, acknowledged: 2, included: 1, lost: 1)) == .failure)
        #expect(LoadCommand.status(LoadReport(planned: 2, acknowledged: 1, included: 1)) == .partial)
        #expect(LoadCommand.status(LoadReport(planned: 2)) == .failure)
    }
}

// In that serial suite, because `ControlClient` blocks a thread that a cluster in this process may need.
extension ClusterControlTests {
    @Test(arguments: [true, false])
    func aBlobLoadOnQBFTNeedsMinerBlobs(_ minesBlobs: Bool) async throws {
        let cluster = try await Running(1) {
            $0.plugins = [QBFT.self]
            $0.consensus = "qbft"
            $0.fork = .osaka
            $0.nodeOptions = minesBlobs ? ["--miner.blobs"] : []
        }
        try await cluster.goesOn([0])
        let plan = LoadPlan(
            nodes: try cluster.nodes.compactMap { URL(string: $0.rpc) }, rate: 1, mix: try LoadMix("blob"),
            duration: .seconds(2), wait: .seconds(60))
        if minesBlobs {
            let report = try await plan.run()
            #expect(report.included > 0 && report.lost == 0, "\(report)")
        } else {
            let refusal = await #expect(throws: ClusterError.self) { _ = try await plan.run() }
            #expect(refusal?.description.contains("start every node with --miner.blobs") == true)
        }
        _ = await cluster.end()
    }

    @Test func aBlobLoadNeedsCancun() async throws {
        let cluster = try await Running(1) { $0.fork = .london }
        try await cluster.goesOn([0])
        let plan = LoadPlan(
            nodes: try cluster.nodes.compactMap { URL(string: $0.rpc) }, rate: 1, mix: try LoadMix("blob"),
            duration: .seconds(2))
        let refusal = await #expect(throws: ClusterError.self) { _ = try await plan.run() }
        #expect(refusal?.description.contains("blob transactions need Cancun") == true)
        _ = await cluster.end()
    }

    @Test func aLoadLosesNothingWhenANodeIsKilled() async throws {
        let cluster = try await Running(2) { ($0.signers, $0.restart) = (1, true) }
        try await cluster.goesOn([0, 1])
        let nodes = try cluster.nodes
        var plan = LoadPlan(
            nodes: nodes.compactMap { URL(string: $0.rpc) }, rate: 50, mix: try LoadMix("blob"), duration: .seconds(2))
        let refusal = await #expect(throws: ClusterError.self) { _ = try await plan.run() }
        #expect(refusal?.description.contains("start every node with --miner.blobs") == true)

        (plan.mix, plan.dataBytes, plan.wait) = (try LoadMix("transfer,contract,token"), 100, .seconds(90))
        let victim = Mutex(nodes[1].pid)
        let report = try await plan.run { _ in if let pid = victim.withLock({ $0.take() }) { kill(pid, SIGKILL) } }
        #expect(report.lost == 0 && report.agreed && report.acknowledged > 0, "\(report)")
        let client = RPCClient(url: plan.nodes[0])
        let calls = plan.keys.map { [JSON.data($0.publicKey.address), .quantity(report.height ?? 0)] }
        let nonces = try await client.batch("eth_getTransactionCount", calls).compactMap {
            quantity(try $0?.get().string)
        }
        #expect(nonces.reduce(0, +) == report.included)
        #expect(try await client.call("eth_getLogs", json: [["fromBlock": "0x0"]]).json.array?.isEmpty == false)

        plan.duration = .seconds(3_600)
        let cancelled = Task { [plan] in try await plan.run { _ in withUnsafeCurrentTask { $0?.cancel() } } }
        #expect(try await cancelled.value.interrupted)
        _ = await cluster.end()
    }
}
