import Foundation
import StarlingEngines
import Testing

@testable import StarlingFuzzer

private enum Fifth: FastVoteSettings {
    static let divisor: UInt64 = 5
    static let hasEpochs: Bool = false
}

private enum Third: FastVoteSettings {
    static let divisor: UInt64 = 3
    static let hasEpochs: Bool = false
}

private enum Changing: FastVoteSettings {
    static let divisor: UInt64 = 5
    static let hasEpochs: Bool = true
}

@Suite("The fuzzer follows an engine's fault bound and its validator set")
struct FaultBoundTests {
    private static let schedules: Int = ProcessInfo.processInfo.environment["TEST_STARLING_LONG"] == nil ? 200 : 2_000

    @Test func anEngineForAFifthPassesWithinItsBound() {
        let verdict = ConsensusVerdict(of: FastVote<Fifth>.self, schedules: Self.schedules)
        #expect(verdict.holds && verdict.hasFinalBlocks, "\(verdict)")
        #expect(verdict.tally.forgeries > 100 && verdict.tally.beyondBound == 0)
    }

    @Test func theSameEngineForksIfItDeclaresAThird() {
        let verdict = ConsensusVerdict(of: FastVote<Third>.self, schedules: 2_000)
        #expect(verdict.failures.map(\.kind) == [.conflict], "\(verdict)")
    }

    @Test func changingValidatorsPass() {
        let verdict = ConsensusVerdict(of: FastVote<Changing>.self, schedules: Self.schedules)
        #expect(verdict.holds && verdict.tally.schedules == Self.schedules, "\(verdict)")
        #expect(verdict.hasFinalBlocks)
        #expect(verdict.tally.beyondBound < Self.schedules / 10)
    }

    /// A is no validator of blocks 3 and 4, and the other five all have to vote. The network heals before or during that epoch.
    @Test(arguments: [0, 2_500])
    func aFaultyValidatorRunsWhileAnHonestOneIsVotedOut(healing: Int) throws {
        let schedule = try #require(Schedule("6 faulty=B heal=\(healing)"))
        let committee = Committee(EngineUnderTest(FastVote<Changing>.self), validators: 6)
        let outcome = Trial(schedule, committee, Trial.Options(needsFinality: true, blocks: 6)).run()
        #expect(outcome.finding == nil && !outcome.isBeyondBound)
    }
}
