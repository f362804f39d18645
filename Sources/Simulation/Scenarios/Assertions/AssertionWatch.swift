package import Faults

/// Follows one assertion through surveys until it is decided.
package struct AssertionWatch: Sendable {
    private let assertion: Assertion
    private let roster: Roster
    private let start: Double
    private var base: UInt64?
    /// The number of surveys, and of those in which all nodes concerned have responded.
    private var polls: (all: Int, complete: Int) = (0, 0)
    /// The time of the last survey, and the duration of the incomplete ones. A survey of a hung node lasts until its timeout.
    private var seconds: (last: Double, unknown: Double)
    /// Inconclusive until it is decided, with the latest values.
    package private(set) var verdict: Report.Verdict

    /// - Parameters:
    ///   - start: when its time begins, on the clock of `observe`.
    ///   - place: its file and line.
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
        let base = base ?? survey.highest
        if !survey.readings.isEmpty { self.base = base }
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
        // The condition is unknown while a node is silent.
        guard 2 * polls.complete <= polls.all || 2 * seconds.unknown > second - start else { return }
        verdict.found += ", and unknown for \(Text.short(seconds.unknown.rounded())) s"
        verdict.outcome = .fails
    }
}
