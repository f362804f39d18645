import StarlingDevP2P
import StarlingEthCrypto
import StarlingKeyValue
import StarlingPrimitives
import StarlingRLP
import StarlingSansIO
import StarlingSimulator
import Testing

@testable import StarlingFuzzer
@testable import StarlingQBFT

/// All durations are virtual. A proposes block 1 in round 0 at 1.001 s, B in round 1, and so on.
@Suite("QBFT recovers from restarts quickly, and without equivocation")
struct QBFTRecoveryTests {
    /// Runs a schedule, and checks that no honest validator signs two different messages of one kind in a round.
    ///
    /// - Returns: the time from the healing to the next block, and the highest round of an honest validator's message.
    private func run(_ text: String, prepare: (TrialNetwork) throws -> Void = { _ in }) throws -> (
        recovery: Duration, round: UInt64
    ) {
        let schedule: Schedule = try #require(Schedule(text))
        let committee = Committee(EngineUnderTest(QBFT.self), validators: schedule.validators)
        let trial = Trial(schedule, committee, Trial.Options(needsFinality: true))
        try prepare(trial.network)
        var signatures: [[UInt64]: Set<Signature?>] = [:]
        var round: UInt64 = 0
        trial.observer = { replica, observation in
            guard replica.isHonest, case .sent(let transmission, _) = observation,
                case .direct(let id) = transmission.route,
                let message = try? QBFTMessage(id: id, payload: transmission.bytes[...])
            else { return }
            let slot: [UInt64] = [UInt64(replica.index), UInt64(id), message.height, message.round]
            signatures[slot, default: []].insert(message.signature)
            round = max(round, message.round)
        }
        let outcome: Trial.Outcome = trial.run()
        #expect(outcome.finding == nil, "\(text)")
        #expect(!signatures.isEmpty && signatures.values.allSatisfy { $0.count == 1 }, "\(text)")
        return (try #require(outcome.recovery), round)
    }

    /// The first rows have no vote before the outage; in the last ones the validators have prepared, or committed too.
    @Test(
        "thirty power cuts without a quorum cost no round",
        arguments: [
            ("A", 500), ("B", 500), ("A,B", 500), ("A", 1015), ("A,B", 1015), ("B", 1030),
        ])
    func crashLoop(nodes: String, outage: Int) throws {
        let cuts: [String] = (0..<30).map { "power \(nodes) \(2000 + 700 * $0)-\(2100 + 700 * $0)" }
        let result = try run(
            "4 faulty=D heal=300000; lose commit all>all 0-1500; crash C,D \(outage)-; " + cuts.joined(separator: "; "))
        #expect(result.round == 1 && result.recovery < .seconds(2), "\(result)")
    }

    /// Earlier releases stored a higher round with each restart.
    @Test(
        "validators whose stored rounds are far apart converge in seconds",
        arguments: [([0, 9, 0], 3), ([30, 10, 0], 6), ([100, 100, 0], 3), ([0, 0, 100], 16)] as [([UInt64], Int)])
    func distantRounds(rounds: [UInt64], seconds: Int) throws {
        let result = try run("4 faulty=D heal=1000; crash D 0-") { network in
            for (replica, round) in zip(network.replicas, rounds) {
                try Records(replica.disk, owner: QBFT.name.name)
                    .put(VotingRecord.name, VotingRecord(height: 1, round: round).rlp)
            }
        }
        #expect(result.round > rounds.max() ?? 0 && result.recovery < .seconds(seconds), "\(result)")
    }

    @Test(
        "a power cut at any step of a later round causes no equivocation",
        arguments: [("B", "proposal"), ("C", "commit"), ("A,B,C", "commit")])
    func cutInLaterRound(nodes: String, lost: String) throws {
        // Round 0 ends without a block, and with locks if only its commits are lost. Round 1 begins at 3 s.
        for time in [3000, 3001, 3011, 3012, 3013, 3014, 3024, 3025, 3026, 3036, 3037, 3038] {
            let result = try run(
                "4 faulty=D heal=3200; crash D 0-; lose \(lost) all>all 0-2000; power \(nodes) \(time)-\(time + 50)")
            #expect(result.recovery < .seconds(5), "cut at \(time): \(result)")
        }
    }

    @Test("validators on slow links are waited for, although a faulty one is far ahead")
    func slowValidator() throws {
        let result = try run("4 faulty=D heal=90000") { network in
            network.latency = { one, other in one.index == 2 || other.index == 2 ? .seconds(3) : .milliseconds(10) }
            try Records(network.replicas[3].disk, owner: QBFT.name.name)
                .put(VotingRecord.name, VotingRecord(height: 1, round: 1_000_000).rlp)
        }
        #expect(result.round < 64, "\(result)")
    }
}
