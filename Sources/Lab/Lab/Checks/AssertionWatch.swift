package import StarlingFaults

/// Evaluates one assertion on successive `Survey` polls until it has passed or failed.
package struct AssertionWatch: Sendable {
    private let assertion: Assertion
    private let roster: Roster
    private let start: Double
    private var base: Condition.Base = .init()
    /// The number of polls, and the number in which the condition could be evaluated.
    private var polls: (all: Int, complete: Int) = (0, 0)
    /// The time of the last poll, and the total time for which the condition was unknown. Both time and count matter,
    /// because polling a hung node lasts until a timeout.
    private var seconds: (last: Double, unknown: Double)
    /// The result, with the latest observed values. It is inconclusive until the assertion is decided.
    package private(set) var verdict: Report.Verdict

    /// - Parameters:
    ///   - start: the time at which the assertion begins, on the clock of `observe`.
    ///   - place: the assertion's file and line.
    package init(_ assertion: Assertion, _ roster: Roster, from start: Double = 0, place: String? = nil) {
        (self.assertion, self.roster, self.start) = (assertion, roster, start)
        seconds = (start, 0)
        verdict = Report.Verdict(
            name: assertion.text, kind: assertion.isLasting ? .safety : .liveness, outcome: .inconclusive,
            found: "the run ended before the result was known", limit: "", place: place)
    }

    package var isDecided: Bool { verdict.outcome != .inconclusive }

    package mutating func observe(_ survey: Survey, at second: Double) {
        guard second >= start, !isDecided else { return }
        base.note(survey)
        let finding = assertion.condition.finding(in: survey, base: base, roster)
        verdict.found = finding.text
        polls.all += 1
        if finding.holds != nil { polls.complete += 1 } else { seconds.unknown += second - seconds.last }
        seconds.last = second
        guard finding.holds == !assertion.isLasting || second >= start + assertion.seconds else { return }
        verdict.outcome = finding.holds == true ? .holds : .fails
        if assertion.seconds > 0 { verdict.found += ", after \(Text.short((second - start).rounded())) s" }
        guard assertion.isLasting, verdict.holds else { return }
        verdict.found += "; true in \(polls.complete) of \(polls.all) polls"
        // The condition is unknown while a node is silent. That must last for under half of the polls, and at most half
        // of the time.
        guard 2 * polls.complete <= polls.all || 2 * seconds.unknown > second - start else { return }
        verdict.found += ", and unknown for \(Text.short(seconds.unknown.rounded())) s"
        verdict.outcome = .fails
    }
}
