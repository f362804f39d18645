/// An invariant that the run of a `Combination` has violated.
package struct CombinationViolation: Equatable, Sendable, CustomStringConvertible {
    /// The most severe ones come first.
    package enum Invariant: String, CaseIterable, Sendable {
        case completion = "the run completes, and no node fails"
        case agreement = "all chains agree"
        case authenticity = "nodes store only authenticated bytes"
        case progress = "the chain advances whenever a quorum is connected"
        case following = "every connected node follows the chain"
        case inclusion = "every transaction is mined"
        case votes = "a vote that a majority casts passes"
        case newcomers = "every newcomer syncs"
        case penalties = "no node penalizes another"
        case missedAlarm = "/health reports a stalled node as unhealthy"
        case falseAlarm = "/health reports a working node as healthy"
        case warnings = "a run without faults logs no warning"
        case rounds = "without faults, a backlog is mined in round 0"

        /// Whether a violation ends the run. After any other violation the run continues, so that later ones are found
        /// too.
        var isFatal: Bool { ![.penalties, .missedAlarm, .falseAlarm, .warnings, .rounds].contains(self) }
    }

    package let invariant: Invariant
    let evidence: String

    package init(_ invariant: Invariant, _ evidence: String) {
        self.invariant = invariant
        self.evidence = evidence
    }

    package var description: String { "\(invariant.rawValue): \(evidence)" }
}
