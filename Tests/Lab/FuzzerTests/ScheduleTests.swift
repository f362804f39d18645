import StarlingEngines
import StarlingSansIO
import Testing

@testable import StarlingFuzzer

@Suite("Schedules and their text format")
struct ScheduleTests {
    private static let waves = (0..<12).map {
        Wave(start: 1000 + 11 * $0, kind: $0 % 2 == 0 ? "vote" : "block", senders: .all)
    }

    private static func generated(_ count: Int, _ model: FaultModel) -> [Schedule] {
        var source = RandomSchedules(model: model, waves: waves, random: NodeRandom(seed: 3))
        return (0..<count).flatMap { _ in
            let fresh = source.fresh()
            return [fresh, source.variation(of: fresh, at: 1030), source.forgeries(in: fresh)]
        } + SystematicSchedules(waves: waves, model: model).all
    }

    @Test(arguments: [2, 3, 5, 7] as [UInt64])
    func generatedSchedulesAreValidAndRoundTrip(divisor: UInt64) {
        let model = FaultModel(bound: FaultBound(divisor: divisor), usesWeights: true)
        let schedules = Self.generated(divisor == 3 ? 500 : 50, model).map(model.restricting)
        #expect(schedules.count { !$0.faulty.isEmpty } > schedules.count / 2)
        #expect(schedules.contains(where: \.isByzantine) == (divisor > 2))
        for schedule in schedules {
            #expect(model.violation(by: schedule) == nil, "\(schedule)")
            #expect(Schedule("\(schedule)") == schedule)
        }
    }

    @Test func nodeFaultsHaveTheNamesOfScenarioFiles() throws {
        let schedule = try #require(Schedule("4 heal=9; crash A 1-2; power B 3-4; skew:-500 C 5-6"))
        #expect("\(schedule)" == "4 heal=9; crash A 1-2; power B 3-4; skew:-500 C 5-6")
        #expect(Schedule("\(schedule)") == schedule)
    }

    @Test func stepsAreSentences() throws {
        let schedule = try #require(
            Schedule("4 faulty=A twins heal=3000; power B 1030-1100; lose all A,C| 0-; hold vote A2>B,D 1010-1018"))
        #expect(
            schedule.steps == [
                "The validators are A, B, C and D. A is faulty, and runs as twins: also as A2.",
                "From 0 s to 3 s messages and blocks between A and C on one side and the others are lost.",
                "At 1.010 s \"vote\" messages of A2 to B and D are held back.",
                "From 1.030 s to 1.100 s B has no power.",
                "From 3 s on, the network is healthy, and the faulty validators are silent, unless the rules need them.",
            ])
    }

    @Test(arguments: [
        "", "four", "4 faulty=Z", "4 heal=-1", "4 quickly", "4; lose", "4; lose all all>all 5-5", "4; lose all > 0-",
        "4; power B 0-99999999999999999999", "4; skew:99999999999 B 0-", "4; forge:me:1:1 all all>all 0-",
    ])
    func malformedTextIsRejected(text: String) { #expect(Schedule(text) == nil) }

    @Test(arguments: [
        "0", "9", "3 faulty=A", "4 faulty=A,B", "4 weighted faulty=C", "4 faulty=E", "4 faulty=A; wipe B 0-5",
    ])
    func schedulesOutsideTheFaultModelAreDetected(text: String) throws {
        #expect(FaultModel(usesWeights: true).violation(by: try #require(Schedule(text))) != nil)
    }

    @Test(arguments: [
        (5, "6 faulty=A twins", true), (5, "5 faulty=A", false), (5, "7 faulty=A,B", false),
        (2, "5 faulty=A,B", true), (2, "4 faulty=A,B", false), (2, "5 faulty=A twins", false),
    ])
    func theBoundLimitsTheFaults(divisor: UInt64, text: String, isValid: Bool) throws {
        let model = FaultModel(bound: FaultBound(divisor: divisor))
        #expect((model.violation(by: try #require(Schedule(text))) == nil) == isValid)
    }
}
