import StarlingDevP2P
import StarlingKeyValue
import StarlingPrimitives
import StarlingRLP
import StarlingStorage
import Testing

@testable import StarlingQBFT

/// Otherwise a validator could equivocate after a power failure.
@Suite("QBFT: votes are persisted before they are sent")
struct VotingJournalTests {
    private let fixture: QBFTFixture

    init() throws { fixture = try QBFTFixture(validators: 4) }

    private func vote(_ round: UInt64, height: UInt64 = 1) -> QBFTMessage {
        QBFTMessage(Signed(Prepare(height: height, round: round, digest: .zero), by: fixture.keys[0]))
    }

    private func roundChange(_ round: UInt64) -> QBFTMessage {
        let signed = Signed(RoundChange(height: 1, round: round, prepared: nil), by: fixture.keys[0])
        return JustifiedRoundChange(signed: signed, prepared: nil).message
    }

    private func lock(_ round: UInt64) throws -> PreparedBlock {
        PreparedBlock(round: round, block: try fixture.block(by: fixture.address(0)), prepares: [])
    }

    private func opened(round: UInt64) -> VotingJournal {
        var journal = VotingJournal()
        journal.reset(to: VotingRecord(height: 1, round: round))
        return journal
    }

    private func next(_ journal: inout VotingJournal) -> VotingRecord? { journal.next() }

    private func submit(_ message: QBFTMessage, _ journal: inout VotingJournal) -> Bool { journal.submit(message) }

    private func finish(_ record: VotingRecord, _ journal: inout VotingJournal) -> [QBFTMessage] {
        journal.end()
        return journal.saved(record)
    }

    @Test("a vote waits until its round is written")
    func rounds() throws {
        #expect(VotingJournal().holds(vote(0)), "nothing was read yet")
        var journal = opened(round: 0)
        #expect(!journal.holds(vote(0)) && journal.holds(vote(1)) && journal.holds(vote(0, height: 2)))
        #expect(submit(vote(0), &journal))
        #expect(next(&journal) == nil, "the disk has it")
        #expect(!submit(vote(1), &journal))
        let record = try #require(next(&journal))
        #expect(record == VotingRecord(height: 1, round: 1))
        #expect(!submit(vote(2), &journal))
        let (isFree, other) = (journal.begin(), journal.next())
        #expect(!isFree && other == nil, "a job writes already")
        #expect(finish(record, &journal) == [vote(1)])
        #expect(next(&journal)?.round == 2)
    }

    @Test("a round change closes the earlier rounds, and leaves its own open")
    func roundChanges() throws {
        var journal = opened(round: 3)
        #expect(submit(roundChange(4), &journal))
        #expect(next(&journal) == nil, "a restart writes nothing")
        #expect(!submit(roundChange(9), &journal))
        let record = try #require(next(&journal))
        #expect(record.round == 8)
        #expect(finish(record, &journal) == [roundChange(9)])
        #expect(journal.holds(vote(9)))
    }

    @Test("a round change waits for its lock, or a restart would sign a different one")
    func roundChangeAfterLock() throws {
        var journal = opened(round: 0)
        journal.lock(try lock(0))
        #expect(!submit(roundChange(1), &journal))
        let record = try #require(next(&journal))
        #expect(finish(record, &journal) == [roundChange(1)])
    }

    @Test("a lock is written, and stays until the next height")
    func locks() throws {
        var journal = opened(round: 0)
        let lock = try lock(1)
        journal.lock(lock)
        let record = try #require(next(&journal))
        #expect(record == VotingRecord(height: 1, round: 1, lock: lock))
        #expect(finish(record, &journal).isEmpty)
        #expect(!submit(vote(2), &journal))
        #expect(next(&journal)?.lock == lock)
        journal.end()
        journal.reset(to: VotingRecord(height: 2, round: 0))
        #expect(!submit(vote(1, height: 2), &journal))
        #expect(next(&journal) == VotingRecord(height: 2, round: 1))
    }

    @Test("a vote whose write has failed is never sent")
    func failedWrite() throws {
        var journal = opened(round: 0)
        #expect(!submit(vote(1), &journal))
        #expect(next(&journal) != nil)
        journal.end()
        journal.reset(to: VotingRecord(height: 1, round: 0))
        let other = QBFTMessage(
            Signed(Prepare(height: 1, round: 1, digest: try fixture.head().hash), by: fixture.keys[0]))
        #expect(!submit(other, &journal))
        let record = try #require(next(&journal))
        #expect(finish(record, &journal) == [other])
    }

    @Test("a restarted validator detects whether it had started this height")
    func restart() throws {
        let (chain, head) = (fixture.chain, try fixture.head())
        let records = Records(chain.store, owner: QBFT.name.name)
        func open(isVoting: Bool = true) throws -> Opening.State {
            try Opening(after: head, chain, records, fixture.rules, isVoting: isVoting).result.get()
        }
        #expect(try !open(isVoting: false).isResumed)
        #expect(try !open().isResumed)
        #expect(try open().isResumed && !open(isVoting: false).isResumed)
        let lock = PreparedBlock(round: 3, block: try fixture.block(by: fixture.address(0)), prepares: [])
        try records.put(VotingRecord.name, VotingRecord(height: 1, round: 4, lock: lock).rlp)
        #expect(try open().record == VotingRecord(height: 1, round: 4, lock: lock))
        try records.put(VotingRecord.name, VotingRecord(height: 7, round: 4, lock: lock).rlp)
        let next = try open()
        #expect(!next.isResumed && next.record == VotingRecord(height: 1, round: 0), "that was another block")
    }
}
