import StarlingEthCrypto
import StarlingFaults
import Testing

@testable import StarlingLab
@testable import StarlingScenarios

@Suite("Assertions")
struct AssertionTests {
    static let roster = Roster(nodes: 4, signers: 2)

    /// The third node has a branch of its own, and the fourth is away.
    static func survey(_ heights: [UInt64] = [10, 9, 7], silent: Set<Int> = []) -> Survey {
        var survey = Survey()
        survey.silent = silent
        for (node, height) in heights.enumerated() {
            survey.readings[node] = Survey.Reading(height: height, final: 5, peers: node, pool: 0)
            for known in 0...height { survey.readings[node]?.hashes[known] = Keccak256.hash([UInt8(node / 2)]) }
        }
        return survey
    }

    /// With a survey each second.
    static func verdict(_ text: String, _ surveys: Survey...) throws -> Report.Verdict {
        var watch = AssertionWatch(try Assertion(text, roster), roster)
        for (second, survey) in surveys.enumerated() { watch.observe(survey, at: Double(second)) }
        return watch.verdict
    }

    @Test(arguments: [
        ("height>=7", true, "height 7 to 10"), ("height > 9 && up == 3", false, "height 7 to 9 at node2-3"),
        ("agree", false, "different blocks 7 at node1-2 | node3"), ("agree(signers)", true, "the same block 9"),
        ("lag(1, 2) <= 1 && final == 5", true, "lag 0 to 1; final 5"), ("peers != 0", false, "peers 0 at node1"),
        ("up == 3 || agree && pool > 0", true, "3 up"), ("(up == 3 || agree) && pool > 0", false, "pool 0 at node1-3"),
        ("height(all) > 0", false, "no response from node4"), ("!(height(4) > 0)", false, "no response from node4"),
    ])
    func atOnce(_ text: String, _ holds: Bool, _ found: String) throws {
        let verdict = try Self.verdict(text, Self.survey())
        #expect(verdict.outcome == (holds ? .holds : .fails) && verdict.found == found)
    }

    @Test func overTime() throws {
        let (low, high) = (Self.survey([3, 3]), Self.survey([6, 5]))
        #expect(try Self.verdict("blocks >= 2 within 2s", low, high, low).outcome == .holds)
        #expect(try Self.verdict("blocks >= 3 within 2s", low, high).outcome == .inconclusive)
        #expect(try Self.verdict("blocks >= 2 within 1s", low, low, high).outcome == .fails)
        #expect(try Self.verdict("blocks == 0 for 2s", low, low, low, high).outcome == .holds)
        #expect(try Self.verdict("blocks == 0 for 2s", low, high, low).outcome == .fails)
    }

    @Test(arguments: [
        ("blocks(2) == 0 for 1s", false), ("blocks(2) < 2 for 1s", false), ("!(blocks(2) >= 1) for 1s", false),
        ("blocks(2) <= 2 for 1s", true), ("blocks(2) >= 1 within 1s", false), ("!(blocks(2) == 0) within 1s", false),
    ])
    func aNodeThatIsBehindCannotHideItsGrowth(_ text: String, _ holds: Bool) throws {
        #expect(
            try Self.verdict(text, Self.survey([10, 3]), Self.survey([10, 5])).outcome == (holds ? .holds : .fails))
    }

    @Test(arguments: [0, 4] as [UInt64]) func aNodeThatIsBehindCannotHideAFork(lowest: UInt64) throws {
        var survey = Self.survey([10, 9, lowest])
        for known in 0...lowest { survey.readings[2]?.hashes[known] = Keccak256.hash([0]) }
        survey.readings[1]?.hashes[9] = Keccak256.hash([0xff])
        #expect(try Self.verdict("agree", survey).found == "different blocks 9 at node1 | node2")
        #expect(try Self.verdict("!agree", survey).outcome == .holds)
    }

    @Test func silenceProvesNothing() throws {
        #expect(try Self.verdict("height > 0", Self.survey(silent: [3])).outcome == .fails)
        #expect(try Self.verdict("agree", Survey()).outcome == .fails)
        #expect(try Self.verdict("agree", Self.survey([0, 9])).outcome == .fails)
        #expect(try Self.verdict("height > 0 for 2s", Survey(), Survey(), Self.survey()).outcome == .fails)
        #expect(
            try Self.verdict("height > 0 for 2s", Self.survey(), Survey(), Self.survey()).found.hasSuffix(
                "2 of 3 polls"))
    }

    @Test func slowPollsOfAHungNodeCountByTheirDuration() throws {
        var watch = AssertionWatch(try Assertion("height > 0 for 20s", Self.roster), Self.roster)
        for second in [0.0, 1, 2, 3, 9, 15, 19, 20] {
            watch.observe(Self.survey(silent: (9...19).contains(second) ? [3] : []), at: second)
        }
        #expect(watch.verdict.outcome == .fails && watch.verdict.found.hasSuffix("unknown for 16 s"))
    }

    @Test func theOnlyRunningNodeHasNobodyToAgreeWith() throws {
        var survey = Self.survey([9])
        #expect(try Self.verdict("agree", survey).outcome == .holds)
        survey.hasAbsentNodes = true
        #expect(try Self.verdict("agree", survey).outcome == .fails)
    }

    @Test(arguments: [
        ("hight > 1", "or agree at 'hight > 1'"), ("height = 1", "expected >="),
        ("height >", "a whole number at the end"),
        ("agree within 30", "such as 30s"), ("agree and up > 1", "expected &&"), ("(agree", "expected ')'"),
        ("peers(9) > 1", "no node '9'"), (String(repeating: "(", count: 900), "nested too deeply"),
    ])
    func mistakes(_ text: String, _ words: String) {
        let error = #expect(throws: Misstatement.self) { try Assertion(text, Self.roster) }
        #expect(error?.description.contains(words) == true)
    }

    @Test func textStaysTextInJUnit() throws {
        let text = JUnit.text([try Self.verdict("up < 1 && agree", Self.survey())], suite: "\"\u{1}", seconds: 1)
        #expect(text.contains(#"name="up &#60; 1 &#38;&#38; agree"><failure message="3 up"#))
        #expect(text.contains(#"tests="1" failures="1""#) && !text.contains("\u{1}"))
    }
}
