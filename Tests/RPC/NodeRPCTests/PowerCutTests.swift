import Chain
import Files
import Foundation
import Gossip
import KeyValue
import Logging
import Networks
import NodeNIO
import Primitives
import SansIO
import StarlingTestIO
import Synchronization
import TestVectors
import Testing

@testable import StarlingEthRPC
@testable import StarlingJSONRPC

/// The part of a file that has reached the disk. A sync covers the bytes that the file had when it began.
private final class VolatileDisk: Sendable {
    private struct State {
        var random: NodeRandom
        var durable: [UInt8] = []
        var hasEntry: Bool = false
        var rewrites: Int = 0
    }

    let path: String
    private let state: Mutex<State>

    init(path: String, seed: UInt64) {
        self.path = path
        state = Mutex(State(random: NodeRandom(seed: seed)))
    }

    private var cached: [UInt8] { Array(FileManager.default.contents(atPath: path) ?? Data()) }

    /// One sync in eight fails. Like Linux, the disk then never writes those bytes.
    func sync(isNew: Bool) throws(FileError) {
        let (rewrites, content, delay): (Int, [UInt8], UInt32) = state.withLock {
            ($0.rewrites, cached, UInt32.random(in: 0..<3_000, using: &$0.random))
        }
        usleep(delay)
        let fails: Bool = delay % 8 == 0
        state.withLock { state in
            guard state.rewrites == rewrites else { return }
            state.durable += content.dropFirst(state.durable.count).map { fails ? 0 : $0 }
            state.hasEntry = state.hasEntry || isNew && !fails
        }
        if fails { throw FileError(EIO, path) }
    }

    /// Notes that the file was replaced atomically, which syncs it.
    func replaced() {
        state.withLock { state in
            state.durable = cached
            state.hasEntry = !state.durable.isEmpty
            state.rewrites += 1
        }
    }

    /// The file after a power cut now. It has a random part of the unsynced bytes.
    func afterPowerCut() -> [UInt8] {
        state.withLock { state in
            let rest: ArraySlice<UInt8> = cached.dropFirst(state.durable.count)
            let count = Int.random(in: 0...rest.count, using: &state.random)
            return state.hasEntry ? state.durable + rest.prefix(count) : []
        }
    }
}

extension TransactionJournal {
    fileprivate func rotate(on disk: VolatileDisk) async {
        await rotate { Set($0) }
        disk.replaced()
    }

    /// Runs on the journal's actor, so that the cut isn't in the middle of the model's update after a rewrite.
    fileprivate func cutPower(of disk: VolatileDisk) -> [UInt8] { disk.afterPowerCut() }
}

@Suite("A transaction's hash means that it is stored", .timeLimit(.minutes(2)))
struct PowerCutTests {
    private let directory: TemporaryDirectory = .init()
    private let logger: Logger = .init(label: "test") { _ in SwiftLogNoOpLogHandler() }

    private static func transfer(from sender: Int, nonce: UInt64) -> PooledTransaction {
        PooledTransaction(
            LegacyTransaction(nonce: nonce, gasPrice: 10_000_000_000, gasLimit: 21_000, to: DevAccounts.address(9))
                .signed(by: DevAccounts.key(sender), chainID: Genesis.devnetChainID))
    }

    private func withNode(_ journal: TransactionJournal, _ body: (RunningNode) async throws -> Void) async throws {
        let service: NodeService = try RunningNodeTests.service(0, isSealing: false)
        try await service.start()
        try await body(try await RunningNode(service, journal: journal))
        await service.stop()
    }

    /// Submits one sender's transactions, and cuts the power after each response. Returns the accepted ones.
    private static func submit(
        as sender: Int, seed: UInt64, to node: RunningNode, _ journal: TransactionJournal, _ disk: VolatileDisk
    ) async -> Set<Hash32> {
        var random = NodeRandom(seed: seed * 10 + UInt64(sender))
        var waiting: [PooledTransaction] = (0..<12).map { transfer(from: sender, nonce: $0) }
        var accepted: Set<Hash32> = []
        for _ in 0..<100 where !waiting.isEmpty {
            let batch: [PooledTransaction] = Array(waiting.prefix(Int.random(in: 1...3, using: &random)))
            for (transaction, result) in zip(batch, await node.submit(all: batch, budget: nil)) {
                if case .failure(let error) = result, error.message != "already known" { continue }
                accepted.insert(transaction.hash)
            }
            waiting.removeAll { accepted.contains($0.hash) }
            var outcomes = OutcomeHistory()
            let found = JournalFormat.decode(await journal.cutPower(of: disk), outcomes: &outcomes)
            #expect(accepted.isSubset(of: found.map(\.line.hash)))
            if Int.random(in: 0..<12, using: &random) == 0 { await journal.rotate(on: disk) }
        }
        return accepted
    }

    @Test(arguments: 1...8 as ClosedRange<UInt64>) func powerCutsLoseNoAcceptedTransaction(seed: UInt64) async throws {
        let disk = VolatileDisk(path: directory.path("journal"), seed: seed)
        let journal = TransactionJournal(path: disk.path, logger: logger) { (isNew) throws(FileError) in
            try disk.sync(isNew: isNew)
        }
        var accepted: Set<Hash32> = []
        try await withNode(journal) { node in
            accepted = await withTaskGroup(of: Set<Hash32>.self) { group in
                for sender in 0..<6 {
                    group.addTask { await Self.submit(as: sender, seed: seed, to: node, journal, disk) }
                }
                return await group.reduce(into: []) { $0.formUnion($1) }
            }
            try Data(await journal.cutPower(of: disk)).write(to: URL(fileURLWithPath: directory.path("after")))
        }
        #expect(accepted.count == 72)
        try await withNode(TransactionJournal(path: directory.path("after"), logger: logger)) { node in
            for hash in accepted { #expect(await node.pooledTransaction(hash) != nil) }
        }
    }

    @Test func thePoolDoesNotWaitAndWaitingCallsShareASync() async throws {
        let syncs = Mutex(0)
        let gate = DispatchSemaphore(value: 0)
        let path: String = directory.path("journal")
        let journal = TransactionJournal(path: path, logger: logger) { _ in
            if syncs.withLock({ exchange(&$0, with: $0 + 1) }) == 0 { gate.wait() }
        }
        try await withNode(journal) { node in
            let all: [PooledTransaction] = (0..<8).map { Self.transfer(from: $0, nonce: 0) }
            let calls: [Task<Hash32, any Error>] = all.map { transaction in Task { try await node.submit(transaction) }
            }
            while await journal.transactions().count < all.count { await Task.yield() }
            for transaction in all { #expect(await node.pooledTransaction(transaction.hash) != nil) }
            gate.signal()
            for call in calls { _ = try await call.value }
            // A third one may be for the checksum.
            #expect(syncs.withLock { $0 } <= 3)
        }
    }

    @Test func aFullJournalFailsTheCallAndThenRefusesBeforeThePool() async throws {
        try await withNode(TransactionJournal(path: directory.path("journal"), maxBytes: 300, logger: logger)) { node in
            let all: [PooledTransaction] = (0..<3).map { Self.transfer(from: 0, nonce: $0) }
            _ = try await node.submit(all[0])
            let first: RPCError? = await #expect(throws: RPCError.self) { try await node.submit(all[1]) }
            #expect(first?.message.contains("may still be mined") == true)
            for (transaction, text) in zip(all[1...], ["may still be mined", "can't store transactions"]) {
                let error: RPCError? = await #expect(throws: RPCError.self) { try await node.submit(transaction) }
                #expect(error?.message.contains(text) == true)
            }
            #expect(await node.pooledTransaction(all[2].hash) == nil)
        }
    }

    @Test func aTransactionThatReturnsDuringARewriteIsKept() async throws {
        let journal = TransactionJournal(path: directory.path("journal"), logger: logger)
        let transaction: PooledTransaction = Self.transfer(from: 0, nonce: 0)
        try await journal.append([transaction]) { _ in [] }
        await journal.rotate { _ in
            try? await journal.append([transaction]) { _ in [] }
            return []
        }
        #expect(await journal.transactions() == [transaction])
    }

    @Test func aDevelopmentChainKeepsExactlyItsPendingTransactions() async throws {
        let path: String = directory.path("journal")
        let stranger = Address(UInt256(0xbeef))
        let store = MemoryStore()
        var kept: [String] = []
        var gone: [String] = []
        try await DevelopmentFixture.run(store: store, journal: TransactionJournal(path: path, logger: logger)) { dev in
            try await dev.call("anvil_setBalance", "'\(stranger)','0xffffffffffffffffff'")
            try await dev.call("evm_setAutomine", "false")
            try await dev.call("evm_mine")
            gone.append(try await dev.send())
            try await dev.call("evm_mine")
            try await dev.call("anvil_rollback")
            // Nonce gaps keep them pending when the next start mines.
            kept.append(try await dev.send(",'nonce':'0x5'"))
            let request: String = "{'from':'\(stranger)','to':'\(stranger)','nonce':'0x5'}"
            kept.append(try await dev.text("eth_sendUnsignedTransaction", request))
            let snapshot: String = try await dev.text("evm_snapshot")
            try await dev.call("anvil_dropTransaction", "'\(kept[0])'")
            gone.append(try await dev.send(",'nonce':'0x6'"))
            try await dev.call("evm_revert", "'\(snapshot)'")
            gone.append(try await dev.send(",'nonce':'0x7'"))
            try await dev.call("anvil_dropTransaction", "'\(gone[2])'")
        }
        try await DevelopmentFixture.run(store: store, journal: TransactionJournal(path: path, logger: logger)) { dev in
            for hash in kept + gone {
                let found = try await dev.call("eth_getTransactionByHash", "'\(hash)'")
                #expect((found["hash"] != nil) == kept.contains(hash))
            }
        }
    }
}
