import Foundation
import StarlingBlocks
import StarlingDevP2P
import StarlingEngines
import StarlingEthCrypto
import StarlingEthNode
import StarlingEthRuntime
import StarlingExecution
import StarlingKeyValue
import StarlingNodeCore
import StarlingRuntime
import StarlingSansIO
import StarlingTestChains
import Synchronization
import Testing

@testable import StarlingRecording

@Suite("A node on sockets, and its replay", .timeLimit(.minutes(2)))
final class ReplayTests: Sendable {
    private let desk = Desk()

    @Test func racingJobsGetWhatTheyGotFromAStoreThatIsGone() async throws {
        let store = MemoryStore()
        try Records(store, owner: "adder").put("sum", [77])
        let sums = try await desk.record(store: store)
        let outcome = try desk.replay()
        #expect(outcome.sums == sums && Set(sums).count > 10)
        #expect(outcome.ending == .stopped && outcome.unfinished.isEmpty)
        #expect(try desk.replay(Adder(change: .readsInAnotherOrder)).sums == sums)
    }

    @Test(arguments: [
        (Adder.Change.otherMessage, "the recording has 'send' with other content"),
        (.moreEffects, "the recording has none"),
        (.fewerEffects, "effect 1 of the recording, 'event', is missing"), (.otherDeadline, "the next deadline"),
        (.otherRead, "of the table capabilities"), (.fewerReads, "skips 1 of"), (.otherWrite, "it writes a batch"),
    ])
    func theFirstDifferenceIsNamed(change: Adder.Change, words: String) async throws {
        try await desk.record()
        let error = try #require(throws: RecordingError.self) { try self.desk.replay(Adder(change: change)) }
        #expect("\(error)".hasPrefix("step ") && "\(error)".contains(words), "\(error)")
    }

    @Test(arguments: [(Adder.Change.trapAtMessage, "adder/1 message 0"), (.trapInJob, ", add")])
    func aCrashHappensAgain(change: Adder.Change, step: String) async throws {
        let node = await #expect(processExitsWith: .failure) { [desk = desk as Desk, change = change as Adder.Change] in
            try await desk.record(Adder(change: change))
        }
        let replay = await #expect(processExitsWith: .failure) {
            [desk = desk as Desk, change = change as Adder.Change] in
            _ = try? desk.replay(Adder(change: change))
        }
        #expect(node?.exitStatus == replay?.exitStatus)
        let mended = try desk.replay()
        #expect(mended.ending == .open && mended.unfinished.contains { $0.contains(step) })
    }

    @Test func errorsOfTheStoreComeAgain() async throws {
        final class FullStore: KeyValueStore {
            func get(_ key: [UInt8], in column: Column) -> [UInt8]? { nil }
            func scan(_: Column, from: [UInt8]?, reverse: Bool, limit: Int, _: ([UInt8], [UInt8]) -> Bool) {}
            func write(_ batch: WriteBatch, durable: Bool) throws(StorageError) { throw .diskFull(reason: "test") }
            func snapshot() -> any KeyValueReader { self }
        }
        try await desk.record(store: FullStore())
        #expect(try desk.replay().sums == Array(repeating: -1, count: Adder.count))
    }

    /// Loads rows when it opens, scans some of them, and refuses to open with what it has seen.
    private struct Scanning: HostConfiguration {
        let rows: Int
        let capabilities = [Adder.name]
        let columns: [Column] = []

        func open(_: NodeConfiguration, store: any KeyValueStore, random: inout NodeRandom, now: Instant)
            throws(NodeError) -> CapabilityHost<Adder>
        {
            let loader = try? store.loader(for: .capabilities)
            for key in 1...5 as ClosedRange<UInt8> { try? loader?.add([key], [2 * key]) }
            try? loader?.finish()
            try? store.compact(.capabilities)
            var seen: [UInt8] = []
            try? store.snapshot().scan(.capabilities) { _, value in
                seen += value
                return seen.count < rows
            }
            throw .storage("\(seen) \(store.failure == nil)")
        }
    }

    @Test(arguments: [2, 3, 4])
    func aScanMustEndWhereItEnded(rows: Int) async throws {
        let recorder = desk.recorder()
        await #expect(throws: NodeServiceError.self) { try await Desk.service(Scanning(rows: 3), recorder).start() }
        recorder.finish()
        var replay = try NodeReplay(
            StepReader(path: desk.path), key: Desk.key, consensus: nil, own: [Scanning(rows: rows)])
        let step = try #require(try replay.next())
        let how = "it scans rows of the table capabilities, which the recorded step didn't"
        let expected: RecordingError =
            rows == 3 ? .notOpened("[2, 4, 6] true") : .differs(step: 1, what: "opening", how: how)
        #expect(throws: expected) { try replay.run(step) }
    }

    @Test func aBlockEndsWhereItsTimeWasOver() async throws {
        let genesis = Fixture.genesis(signers: [DevAccounts.signer(0)])
        let clique = try #require(Clique(genesis.config, key: DevAccounts.signerKey(0)))
        var executor = EVMExecutor()
        executor.timer = { _ in
            let asked = Atomic(0)
            return { asked.add(1, ordering: .relaxed).newValue > 2 }
        }
        let recorder = desk.recorder()
        let node = Desk.service(
            EthConfiguration(genesis: genesis, networkID: 1, consensus: clique, executor: executor), recorder)
        let events = node.events(of: EthNode.self)
        try await node.start()
        for nonce in (0..<5 as Range<UInt64>).reversed() { _ = try await node.submit(Fixture.transfer(nonce)) }
        for await case .sealed(_, 1..., _) in events { break }
        await node.stop()
        recorder.finish()
        let replayed = try desk.replay(consensus: clique).events.compactMap { $0.event(of: EthNode.self) }
        #expect(replayed.contains { if case .sealed(_, 2, _) = $0 { true } else { false } })
    }

    @Test func atTheLimitTheNodeGoesOnAlone() async throws {
        let reasons = Mutex<[String]>([])
        let sums = try await desk.record(
            by: desk.recorder(maxBytes: 12_000) { why in reasons.withLock { $0.append(why) } })
        let (outcome, told) = (try desk.replay(), reasons.withLock { $0 })
        #expect(sums.count == Adder.count && outcome.sums.count < sums.count && sums.starts(with: outcome.sums))
        #expect(told == ["the file has reached its size limit"] && outcome.ending == .abandoned(told[0]))
        #expect(try desk.bytes.count <= 12_000 && outcome.unfinished.isEmpty)
    }

    @Test func aCommandWithoutAnEncodingEndsTheRecordByName() async throws {
        #expect(try await desk.record { try await $0.send("hello", to: Adder.self) }.count == Adder.count)
        #expect(try desk.replay().ending == .abandoned("a command of type String to adder/1 can't be recorded"))
    }

    @Test func aMissingCapabilityIsNamed() async throws {
        try await desk.record()
        #expect(throws: RecordingError.missingComponent("the capability adder/1")) { try self.desk.replay(nil) }
    }

    @Test(arguments: [false, true])
    func keysAreThereOnlyIfAskedFor(isAsked: Bool) async throws {
        try await desk.record(by: desk.recorder(includesKeys: isAsked))
        for key in [Desk.key, DevAccounts.signerKey(0)] {
            #expect(try (desk.bytes.range(of: Data(key.bytes)) != nil) == isAsked)
        }
        #expect(try FileManager.default.attributesOfItem(atPath: desk.path)[.posixPermissions] as? Int == 0o600)
    }

    @Test func randomnessNeedsTheKeyAndIsNewAtEachStart() async throws {
        var drawn: Set<UInt64> = []
        for _ in 0..<2 {
            try await desk.record()
            let header = try StepReader(path: desk.path).header
            for var random in [header.random(Desk.key), header.random(DevAccounts.nodeKey(1))] {
                drawn.insert(random.next())
            }
        }
        #expect(drawn.count == 4)
    }
}
