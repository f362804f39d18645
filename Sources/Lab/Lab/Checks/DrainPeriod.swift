/// An extension of a run past its end, in which the remaining transactions must be mined.
///
/// It applies if the file sets no `lost` limit. A scenario then needn't reserve time for its backlog, but inclusion is
/// still checked.
package struct DrainPeriod {
    private var liveness: Liveness = .init()
    /// The highest number of mined transactions so far, so that reorganizations and resubmissions don't count as
    /// progress.
    private var mostMined: Int = 0
    private var firstBacklog: Int?

    /// Returns nil if there is nothing to check, or if the scenario doesn't guarantee a path of honest nodes to a
    /// validator: it has adversaries, or a fault that lasts to its end.
    package init?(_ scenario: Scenario) {
        guard scenario.limits.lost == nil, let load = scenario.load, load.until <= scenario.seconds,
            scenario.adversaries.isEmpty, scenario.windows.allSatisfy({ $0.time.upperBound < scenario.seconds })
        else { return nil }
    }

    /// Returns whether the run must continue.
    package mutating func continues(after audit: TransactionAudit, at second: Double) -> Bool {
        let backlog = firstBacklog ?? audit.unmined.count
        firstBacklog = backlog
        mostMined = max(mostMined, backlog - audit.unmined.count)
        let stalled = liveness.observe(
            backlog: 0, mined: UInt64(mostMined), of: UInt64(backlog), isDue: true, at: Int(second))
        return !audit.unmined.isEmpty && stalled < Liveness.longPatience
    }

    /// The verdict on the last audit.
    package func verdict(_ audit: TransactionAudit) -> Report.Verdict {
        Report.Verdict(
            name: ScenarioWatch.inclusionName, kind: .liveness,
            outcome: audit.mined > 0 && audit.unmined.isEmpty ? .holds : .fails,
            found: audit.summary, limit: "0")
    }
}
