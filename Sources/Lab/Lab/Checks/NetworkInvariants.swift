import StarlingFaults
package import StarlingPeerBook

/// The invariant checks that scenarios, playbooks and chaos profiles share: honest nodes agree on one chain, extend it,
/// and don't penalize each other.
package struct NetworkInvariants: Sendable {
    typealias Verdict = Report.Verdict

    package var agreement: Agreement
    package var penalties: PenaltyCheck = .init()
    var liveness: Liveness = .init()

    /// - Parameter depth: the number of descendants that make a block final if the consensus has no finality.
    init(_ roster: Roster, depth: UInt64) { agreement = Agreement(roster, depth: depth) }

    /// Checks that honest nodes have the same final blocks.
    ///
    /// The result is inconclusive unless at least two of `nodes` were compared, or one if there is only one.
    ///
    /// - Parameter excuse: the reason to report for an inconclusive result.
    func oneChain(among nodes: [Int], excuse: String? = nil) -> Verdict {
        let name = "all chains agree"
        if let conflict = agreement.conflict { return .safe(name, false, "\(conflict)", "no conflict") }
        let (count, height) = agreement.count(of: nodes)
        let found = "\(count) of \(nodes.count) nodes compared, up to block \(height)"
        guard count < (nodes.count > 1 ? 2 : 1) else { return .safe(name, true, found, "no conflict") }
        return Verdict(name: name, kind: .safety, outcome: .inconclusive, found: excuse ?? found, limit: "no conflict")
    }

    var noPenalties: [Verdict] {
        func found(_ count: Int, _ first: PenaltyCheck.Case?, _ what: String) -> String {
            first.map { "\(count) \(what), the first: \($0)" } ?? "none"
        }
        return [
            .safe(
                "no honest node penalizes another for a protocol violation", penalties.facts == 0,
                found(penalties.facts, penalties.firstFact, "penalties"), "0"),
            .safe(
                "no honest node records an offence against another", penalties.facts + penalties.judgements == 0,
                found(
                    penalties.facts + penalties.judgements, penalties.firstJudgement ?? penalties.firstFact, "offences"),
                "0"),
            .safe(
                "no honest node disconnects another for an offence", penalties.ended == 0,
                found(penalties.ended, penalties.firstEnded, "sessions"), "0"),
        ]
    }
}
