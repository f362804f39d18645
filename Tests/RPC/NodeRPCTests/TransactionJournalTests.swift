import Foundation
import Logging
import StarlingBlocks
import StarlingEthNode
import StarlingExecution
import StarlingGenesis
import StarlingGossip
import StarlingNodeCore
import StarlingPrimitives
import StarlingRuntime
import StarlingTestIO
import Testing

@testable import StarlingEthRPC
@testable import StarlingJSONRPC
@testable import StarlingNodeRPC

/// The response of a node that keeps these transactions.
func keeping(_ hashes: some Sequence<Hash32>) -> [Hash32: Hash32] {
    Dictionary(hashes.map { ($0, $0) }) { first, _ in first }
}

@Suite("The journal of transactions that were handed in here")
struct TransactionJournalTests {
    private let directory = TemporaryDirectory()
    private var path: String { directory.path("journal") }

    private static func journal(_ path: String, maxBytes: Int = 16 << 20) -> TransactionJournal {
        TransactionJournal(
            path: path, maxBytes: maxBytes, logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() })
    }

    private let all = (0..<5 as Range<UInt64>).map { PooledTransaction(EthMethodTests.transfer(nonce: $0)) }
    private let none: TransactionJournal.Pooled = { _ in [:] }

    @Test("what is written is read again in order, but for damaged lines, whatever follows them")
    func damage() async throws {
        let journal = Self.journal(path)
        #expect(await journal.transactions().isEmpty)
        try await journal.append(Array(all[..<3]), pooled: none)
        #expect(await Self.journal(path).transactions() == Array(all[..<3]))

        // Killed in the middle of a line; and a line of something else.
        let text = try String(contentsOfFile: path, encoding: .utf8)
        try ("no hexadecimal\n" + text.dropLast(20)).write(toFile: path, atomically: true, encoding: .utf8)
        let next = Self.journal(path)
        #expect(await next.transactions() == Array(all[..<2]))
        // The new line doesn't continue the torn one, even if the rewrite at the start has failed.
        try await next.append([all[3]], pooled: none)
        #expect(await Self.journal(path).transactions() == [all[0], all[1], all[3]])
    }

    @Test("when the file is written anew, what the pool doesn't have is left out")
    func rotation() async throws {
        let journal = Self.journal(path)
        for transaction in all { try await journal.append([transaction], pooled: none) }
        let kept = Set([all[1].hash, all[4].hash])
        await journal.rotate { _ in keeping(kept) }
        #expect(await journal.transactions() == [all[1], all[4]])
    }

    @Test func appendsToThePathAfterTheOpenFileIsDeletedOrReplaced() async throws {
        let journal = Self.journal(path)
        try await journal.append([all[0]], pooled: none)
        let first: Data = try #require(FileManager.default.contents(atPath: path))
        try FileManager.default.removeItem(atPath: path)
        try await journal.append([all[1]], pooled: none)
        #expect(await journal.transactions() == [all[1]])
        try first.write(to: URL(fileURLWithPath: path), options: .atomic)
        try await journal.append([all[2]], pooled: none)
        #expect(await journal.transactions() == [all[0], all[2]])
    }

    @Test func aBusyJournalOverwritesPreallocatedSpace() async throws {
        func size() throws -> Int { try #require(FileManager.default.contents(atPath: path)).count }
        let many = (0..<401 as Range<UInt64>).map { PooledTransaction(EthMethodTests.transfer(nonce: $0)) }
        let journal = TransactionJournal(
            temporary: path, logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() })
        var sizes: Set<Int> = []
        for transaction in many[..<400] {
            try await journal.append([transaction], pooled: none)
            sizes.insert(try size())
        }
        #expect(sizes.count < 30)
        #expect(await Self.journal(path).transactions() == Array(many[..<400]))
        // After a restart, the empty lines stay until the next rewrite.
        let next = Self.journal(path)
        try await next.append([many[400]], pooled: none)
        #expect(await next.transactions() == many)
        await journal.rotate { keeping($0) }
        #expect(await journal.transactions() == many)
        #expect(try size() == many.reduce(0) { $0 + 2 * $1.encoded.count + 1 })
    }

    @Test func aReplacedTransactionStaysUntilItsReplacementIsStored() async throws {
        let old: Hash32 = all[0].hash
        let new: Hash32 = all[1].hash
        let pooled: TransactionJournal.Pooled = { _ in [old: new, new: new] }
        var local = LocalTransactions()
        local.finish(all[0].transaction, sender: nil, as: .replaced(by: new))
        let journal = Self.journal(path)
        try await journal.append([all[0]], pooled: none)
        await journal.append(try #require(local.takeReport()), pooled: pooled)
        await journal.rotate(pooled)
        #expect(await Self.journal(path).transactions() == [all[0]])
        try await journal.append([all[1]], pooled: pooled)
        #expect(await Self.journal(path).transactions() == [all[1]])
        #expect(journal.outcome(of: old) == .replaced(by: new))
    }

    @Test func aLargeJournalLeavesSpaceToTheDatabase() async throws {
        let journal = TransactionJournal(
            path: path, logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }, sync: { _ in },
            freeSpace: { _ in 31 << 20 }, pause: {})
        let large = (0..<60 as Range<UInt64>).map {
            PooledTransaction(
                LegacyTransaction(
                    nonce: $0, gasPrice: 1, gasLimit: 1, to: nil,
                    data: [UInt8](repeating: 1, count: 100_000)
                ).signed(by: DevAccounts.key(0), chainID: 1))
        }
        for transaction in large { try? await journal.append([transaction]) { keeping($0) } }
        // 8 MiB in hexadecimal.
        #expect(await journal.transactions() == Array(large[..<42]))
        // Once they are mined, a rewrite frees the space.
        try await journal.append([large[59]], pooled: none)
        #expect(await journal.transactions() == [large[59]])
    }

    @Test func concurrentAppendsShareOneRewrite() async throws {
        let journal = Self.journal(path, maxBytes: 1_200_000)
        let many = (0..<3_000 as Range<UInt64>).map { PooledTransaction(EthMethodTests.transfer(nonce: $0)) }
        let line = 2 * many[0].size + 1
        let first = 600_000 / line - 100
        try await journal.append(Array(many[..<first]), pooled: none)

        // The second append arrives while the first one's rewrite waits for the pool.
        let (mined, late) = (Set(many[..<100].map(\.hash)), Array(many[(first + 200)...]))
        try await journal.append(Array(many[first..<first + 200])) { hashes in
            try? await journal.append(late) { _ in
                Issue.record("a second rewrite")
                return [:]
            }
            return keeping(Set(hashes).subtracting(mined))
        }
        let expected = many[100..<first] + late + many[first..<first + 200]
        #expect(await Self.journal(path).transactions() == Array(expected))
        // The positions of the lines are right after a rewrite in several chunks.
        await journal.rotate { keeping($0) }
        #expect(await Self.journal(path).transactions() == Array(expected))
    }

    @Test("it never has more than its bound, and makes room by itself")
    func bound() async throws {
        let line = 2 * all[0].encoded.count + 1
        let journal = Self.journal(path, maxBytes: 3 * line + 20)
        // All are in the pool: the first ones stay.
        for transaction in all { try? await journal.append([transaction]) { keeping($0) } }
        #expect(await journal.transactions() == Array(all[..<3]))
        // They are mined.
        try await journal.append([all[4]], pooled: none)
        #expect(await journal.transactions() == [all[4]])
    }

    @Test("while the pool has all of a full file, it isn't written anew")
    func full() async throws {
        func identity() throws -> UInt64? {
            try FileManager.default.attributesOfItem(atPath: path)[.systemFileNumber] as? UInt64
        }
        let journal = Self.journal(path, maxBytes: 3 * (2 * all[0].encoded.count + 1) + 20)
        try await journal.append(Array(all[..<3])) { keeping($0) }
        let before = try #require(try identity())
        await #expect(throws: JournalError.self) { try await journal.append([all[4]]) { keeping($0) } }
        #expect(try identity() == before)
        #expect(await journal.transactions() == Array(all[..<3]))
    }

    @Test("a replaced or dropped transaction isn't revived, unless it is sent again, and its status survives restarts")
    func outcomes() async throws {
        let statuses: [TransactionStatus] = [
            .dropped(reason: "a reason"), .replaced(by: all[4].hash), .replaced(by: nil),
        ]
        var local = LocalTransactions()
        for (pooled, status) in zip(all, statuses + statuses[..<1]) {
            local.finish(pooled.transaction, sender: nil, as: status)
        }
        let first = Self.journal(path)
        try await first.append(all, pooled: none)
        await first.append(try #require(local.takeReport()), pooled: none)
        try await first.append([all[3]], pooled: none)
        for _ in 0..<2 {
            let journal = Self.journal(path)
            #expect(await journal.transactions() == [all[4], all[3]])
            for (pooled, status) in zip(all, statuses + [nil, nil]) {
                #expect(journal.outcome(of: pooled.hash) == status)
            }
            await journal.rotate { keeping($0) }
        }
    }

    @Test("a disk that refuses fails the append")
    func unwritable() async throws {
        let journal = Self.journal("/nowhere/transactions")
        await #expect(throws: JournalError.self) { try await journal.append([all[0]], pooled: none) }
        await journal.rotate(none)
        #expect(await journal.transactions().isEmpty)
    }

    @Test("a transaction that is written during a restore deletes none that has yet to be restored")
    func writeDuringRestore() async throws {
        try await Self.journal(path).append(Array(all[..<3]), pooled: none)
        // The second write exceeds half of this size, which would start a rotation.
        let journal = Self.journal(path, maxBytes: 8 * (2 * all[0].size + 1))
        try await journal.restore(pooled: { keeping($0) }) { [all, none] restored in
            #expect(restored == Array(all[..<3]))
            for transaction in all[3...] { try await journal.append([transaction], pooled: none) }
        }
        #expect(await Self.journal(path).transactions() == all)
    }

    @Test("while the pool is being restored, its readers and new submissions wait", .timeLimit(.minutes(1)))
    func readsDuringRestore() async throws {
        let stored = (0..<60 as Range<UInt64>).map { PooledTransaction(EthMethodTests.transfer(nonce: $0)) }
        let last = stored[59]
        let sender = try last.transaction.sender()
        let reads: [@Sendable (RunningNode) async -> Bool] = [
            { await $0.nextNonce(of: sender) == 60 }, { await $0.pooledTransaction(last.hash) != nil },
            { await $0.status(of: last.hash) != nil }, { await $0.candidates().count == 60 },
            { await $0.pool().pending.first?.transactions.count == 60 },
            { await (try? $0.submit(last)) == nil },
        ]
        try await Self.journal(path).append(stored, pooled: none)
        for (index, read) in reads.enumerated() {
            let service = try RunningNodeTests.service(0, isSealing: false)
            try await service.start()
            let node = try await RunningNode(service, databaseFolder: nil, restoring: Self.journal(path))
            #expect(await read(node), "read \(index)")
            await node.awaitPool()
            await service.stop()
        }
    }

    @Test(
        "after a restart the pool has what wasn't mined, and the file keeps the rest until it is final",
        .timeLimit(.minutes(1)))
    func restart() async throws {
        var service = try RunningNodeTests.service(0, isSealing: false)
        try await service.start()
        let node = try await RunningNode(service, journal: Self.journal(path))
        for transaction in [all[0], all[1], all[3]] { _ = try await node.submit(transaction) }
        await #expect(throws: RPCError.self) { try await node.submit(all[0]) }
        await service.stop()

        // It seals what it can, the first two.
        service = try RunningNodeTests.service(0, isSealing: true)
        let events = service.events()
        try await service.start()
        let again = try await RunningNode(service, journal: Self.journal(path))
        #expect(await again.pooledTransaction(all[3].hash) == all[3].transaction)
        var mined = 0
        while mined < 2 {
            mined += try await RunningNodeTests.first(events) { event -> Int? in
                if case .sealed(_, let count, _)? = event.ofChain { count } else { nil }
            }
        }
        _ = try await RunningNode(service, journal: Self.journal(path))
        #expect(await Self.journal(path).transactions() == [all[0], all[1], all[3]])
        await service.stop()
    }
}
