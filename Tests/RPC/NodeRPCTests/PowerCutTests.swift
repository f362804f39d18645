import Foundation
import Logging
import StarlingBlocks
import StarlingEthNode
import StarlingFiles
import StarlingGenesis
import StarlingGossip
import StarlingKeyValue
import StarlingPrimitives
import StarlingRuntime
import StarlingSansIO
import StarlingTestIO
import StarlingTestVectors
import Synchronization
import Testing

@testable import StarlingEthRPC
@testable import StarlingJSONRPC

/// The part of a file that has reached the disk. A sync covers the lines that the file had when it began.
private final class VolatileDisk: Sendable {
    private struct State {
        var random: NodeRandom
        var durable: [UInt8] = []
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
    func sync(_ file: AppendOnlyFile) throws(FileError) {
        let end: Int = file.end
        let (rewrites, content, delay): (Int, ArraySlice<UInt8>, UInt32) = state.withLock {
            ($0.rewrites, cached.prefix(end), UInt32.random(in: 0..<3_000, using: &$0.random))
        }
        usleep(delay)
        let fails: Bool = delay % 8 == 0
        state.withLock { state in
            guard state.rewrites == rewrites, file.isAtPath else { return }
            state.durable += content.dropFirst(state.durable.count).map { fails ? 0 : $0 }
        }
        if fails { throw FileError(EIO, path) }
    }

    /// Notes that the file was replaced atomically, which syncs it.
    func replaced() {
        state.withLock { state in
            state.durable = cached
            state.rewrites += 1
        }
    }

    /// The file after a power cut now. Each unsynced line may be lost, in any order.
    func afterPowerCut() -> [UInt8] {
        state.withLock { state in
            let content: [UInt8] = cached
            // The preallocated empty lines would only slow the test down.
            let lines: ArraySlice<UInt8> = content.prefix((content.lastIndex { $0 != 10 } ?? 0) + 2)
            let rest = lines.dropFirst(state.durable.count).split(separator: 10, omittingEmptySubsequences: false)
            let left = rest.map { Bool.random(using: &state.random) ? $0 : $0.prefix($0.count / 2) }
            return state.durable + left.joined(separator: [10])
        }
    }
}

extension TransactionJournal {
    fileprivate func rotate(on disk: VolatileDisk, of node: RunningNode) async {
        await rotate(node.service.journalQuery { $0.keeps($1) })
        disk.replaced()
    }

    /// Runs on the journal's actor, so that the cut isn't in the middle of the model's update after a rewrite.
    fileprivate func cutPower(of disk: VolatileDisk) -> [UInt8] { disk.afterPowerCut() }
}

@Suite("A transaction's hash means that it is stored", .timeLimit(.minutes(2)))
struct PowerCutTests {
    private let directory: TemporaryDirectory = .init()
    private let logger: Logger = .init(label: "test") { _ in SwiftLogNoOpLogHandler() }

    private static func transfer(from sender: Int, nonce: UInt64, gwei: UInt64 = 10) -> PooledTransaction {
        PooledTransaction(
            LegacyTransaction(
                nonce: nonce, gasPrice: UInt256(gwei * 1_000_000_000), gasLimit: 21_000, to: DevAccounts.address(9)
            )
            .signed(by: DevAccounts.key(sender), chainID: Genesis.devnetChainID))
    }

    private static func raw(_ transaction: PooledTransaction) -> String { "'0x\(Hex.encode(transaction.encoded))'" }

    private func withNode(_ journal: TransactionJournal, _ body: (RunningNode) async throws -> Void) async throws {
        let service: NodeService = try RunningNodeTests.service(0, isSealing: false)
        try await service.start()
        try await body(try await RunningNode(service, journal: journal))
        await service.stop()
    }

    /// Submits one sender's transactions, replaces each of them twice, and cuts the power after each response.
    ///
    /// - Returns: the accepted transactions that weren't replaced.
    private static func submit(
        as sender: Int, seed: UInt64, to node: RunningNode, _ journal: TransactionJournal, _ disk: VolatileDisk
    ) async -> Set<Hash32> {
        var random = NodeRandom(seed: seed * 10 + UInt64(sender))
        let all: [PooledTransaction] = (0..<12 as Range<UInt64>).map {
            transfer(from: sender, nonce: $0 % 4, gwei: 10 << ($0 / 4))
        }
        var waiting: [PooledTransaction] = all
        var accepted: [UInt64: PooledTransaction] = [:]
        for _ in 0..<100 where !waiting.isEmpty {
            let batch: [PooledTransaction] = Array(waiting.prefix(Int.random(in: 1...3, using: &random)))
            for (transaction, result) in zip(batch, await node.submit(all: batch, budget: nil)) {
                if case .failure(let error) = result, error.message != "already known" { continue }
                accepted[transaction.transaction.nonce] = transaction
                waiting.removeAll { $0 == transaction }
            }
            var outcomes = OutcomeHistory()
            let found = Set(
                JournalFormat.decode(await journal.cutPower(of: disk), outcomes: &outcomes).map(\.line.hash))
            for (nonce, transaction) in accepted {
                let versions = all.drop { $0 != transaction }.filter { $0.transaction.nonce == nonce }
                #expect(versions.contains { found.contains($0.hash) })
            }
            if Int.random(in: 0..<12, using: &random) == 0 { await journal.rotate(on: disk, of: node) }
        }
        return Set(accepted.values.map(\.hash))
    }

    @Test(arguments: 1...8 as ClosedRange<UInt64>) func powerCutsLoseNoAcceptedTransaction(seed: UInt64) async throws {
        let disk = VolatileDisk(path: directory.path("journal"), seed: seed)
        let journal = TransactionJournal(path: disk.path, logger: logger) { (file) throws(FileError) in
            try disk.sync(file)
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
        #expect(accepted.count == 24)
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

    @Test func aReplacementThatDoesNotFitLeavesTheAcceptedTransaction() async throws {
        let path: String = directory.path("journal")
        let old: PooledTransaction = Self.transfer(from: 0, nonce: 0)
        try await withNode(TransactionJournal(path: path, maxBytes: 400, logger: logger)) { node in
            _ = try await node.submit(old)
            await #expect(throws: RPCError.self) { try await node.submit(Self.transfer(from: 0, nonce: 0, gwei: 20)) }
        }
        #expect(await TransactionJournal(path: path, logger: logger).transactions() == [old])
    }

    @Test func aSyncThatIsPendingDuringARewriteCoversTheWrittenFile() async throws {
        let isAtPath = Mutex<[Bool]>([])
        let gate = DispatchSemaphore(value: 0)
        let journal = TransactionJournal(path: directory.path("journal"), logger: logger) { file in
            if isAtPath.withLock({ $0.isEmpty }) { gate.wait() }
            isAtPath.withLock { $0.append(file.isAtPath) }
        }
        let sync: SyncRound? = try await journal.write([Self.transfer(from: 0, nonce: 0)]) { keeping($0) }
        await journal.rotate { keeping($0) }
        gate.signal()
        try await sync?.wait()
        try await journal.append([Self.transfer(from: 0, nonce: 1)]) { keeping($0) }
        #expect(isAtPath.withLock { $0 } == [false, true])
    }

    @Test func aDevelopmentChainStoresARetryAfterAFailedSync() async throws {
        let syncs = Mutex(0)
        let path: String = directory.path("journal")
        let journal = TransactionJournal(path: path, logger: logger) { (file) throws(FileError) in
            guard syncs.withLock({ exchange(&$0, with: $0 + 1) }) == 0 else { return }
            _ = ftruncate(file.descriptor, 0)
            throw FileError(EIO, path)
        }
        // The nonce gap keeps it pending.
        let transaction: PooledTransaction = Self.transfer(from: 0, nonce: 5)
        try await DevelopmentFixture.run(journal: journal) { dev in
            for text in ["send the same one again", "already known"] {
                let message: String = try await dev.error("eth_sendRawTransaction", Self.raw(transaction))
                #expect(message.contains(text))
            }
        }
        #expect(await journal.transactions() == [transaction])
    }

    @Test func aDevelopmentChainUndoesAReplacementThatDoesNotFit() async throws {
        let journal = TransactionJournal(path: directory.path("journal"), maxBytes: 400, logger: logger)
        let old: PooledTransaction = Self.transfer(from: 0, nonce: 5)
        try await DevelopmentFixture.run(journal: journal) { dev in
            try await dev.call("eth_sendRawTransaction", Self.raw(old))
            let new: String = Self.raw(Self.transfer(from: 0, nonce: 5, gwei: 20))
            let message: String = try await dev.error("eth_sendRawTransaction", new)
            #expect(message.contains("can't store transactions"))
            let found = try await dev.call("eth_getTransactionByHash", "'\(old.hash)'")
            #expect(found["hash"] != nil)
        }
        #expect(await journal.transactions() == [old])
    }

    @Test func aTransactionThatReturnsDuringARewriteIsKept() async throws {
        let journal = TransactionJournal(path: directory.path("journal"), logger: logger)
        let transaction: PooledTransaction = Self.transfer(from: 0, nonce: 0)
        try await journal.append([transaction]) { _ in [:] }
        await journal.rotate { _ in
            try? await journal.append([transaction]) { _ in [:] }
            return [:]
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
