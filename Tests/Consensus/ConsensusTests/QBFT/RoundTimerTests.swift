import StarlingEthCrypto
import StarlingPrimitives
import StarlingSansIO
import Testing

@testable import StarlingQBFT

@Suite("QBFT: round timeouts and catching up")
struct RoundTimerTests {
    private let fixture: QBFTFixture

    init() throws { fixture = try QBFTFixture(validators: 4) }

    private func receive(_ author: Int, in round: UInt64, _ agreement: inout HeightAgreement) {
        let signed = Signed(RoundChange(height: 1, round: round, prepared: nil), by: fixture.keys[author])
        agreement.received(
            .roundChange(JustifiedRoundChange(signed: signed, prepared: nil)), by: fixture.address(author))
    }

    /// Validator 0 in round 1, whose proposer is validator 1, after the round changes of some others.
    private func validator(receiving rounds: [Int: UInt64]) -> HeightAgreement {
        var agreement = fixture.agreements[0]
        agreement.begin()
        agreement.expired(round: 0)
        for (author, round) in rounds.sorted(by: { $0.key < $1.key }) { receive(author, in: round, &agreement) }
        return agreement
    }

    @Test("a validator follows a single one that is ahead only if the quorum needs it, and by a bounded step")
    func obstacles() {
        let table: [(rounds: [Int: UInt64], obstacle: RoundObstacle?, next: UInt64)] = [
            ([3: 1000], nil, 2),
            ([1: 1, 2: 1, 3: 1000], nil, 2),
            ([1: 1, 3: 5], .quorumAhead(target: 5), 5),
            ([1: 1, 3: 1000], .quorumAhead(target: 9), 9),
            ([2: 1, 3: 1], .absentProposer, 2),
        ]
        for row in table {
            var agreement = validator(receiving: row.rounds)
            #expect(RoundObstacle(agreement) == row.obstacle, "\(row.rounds)")
            agreement.expired(round: 1)
            #expect(agreement.round == row.next, "\(row.rounds)")
        }
    }

    @Test("a message of an abandoned round counts as a late arrival, once")
    func lateArrivals() {
        var agreement = validator(receiving: [1: 1, 3: 1000])
        agreement.expired(round: 1)
        receive(1, in: 9, &agreement)
        #expect(agreement.lateArrivals == 0)
        for _ in 0..<2 { receive(2, in: 1, &agreement) }
        #expect(agreement.lateArrivals == 1)
    }

    @Test("the timeout doubles after each round that used at least half of it, up to a minute")
    func backOff() {
        var timer = RoundTimer(fixture.rules.config)
        let table: [(timeout: Int, leftAfter: Int)] = [
            (2, 2), (4, 1), (4, 0), (4, 2), (8, 8), (16, 16), (32, 32), (60, 60), (60, 0),
        ]
        for row in table {
            timer.start(now: fixture.now)
            #expect(timer.deadline == fixture.now + .seconds(row.timeout))
            timer.stop(now: fixture.now + .seconds(row.leftAfter))
            #expect(timer.deadline == nil)
        }
    }

    @Test("an obstacle shortens the timeout while it lasts, and less so after late arrivals")
    func shortened() {
        var timer = RoundTimer(fixture.rules.config)
        for _ in 0..<3 {
            timer.start(now: fixture.now)
            timer.stop(now: fixture.now + .seconds(60))
        }
        timer.start(now: fixture.now)
        let table: [(obstacle: RoundObstacle, lateArrivals: UInt64, timeout: Int)] = [
            (.quorumAhead(target: 9), 0, 1), (.quorumAhead(target: 9), 2, 4), (.quorumAhead(target: 9), 99, 16),
            (.absentProposer, 0, 2), (.absentProposer, 2, 8),
        ]
        for row in table {
            for now in [fixture.now, fixture.now + .milliseconds(500)] {
                timer.update(row.obstacle, lateArrivals: row.lateArrivals, now: now)
                #expect(timer.deadline == fixture.now + .seconds(row.timeout), "\(row)")
            }
            timer.update(nil, lateArrivals: row.lateArrivals, now: fixture.now)
            #expect(timer.deadline == fixture.now + .seconds(16))
        }
    }
}
