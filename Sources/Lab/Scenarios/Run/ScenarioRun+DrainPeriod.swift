import StarlingEthNode
package import StarlingLab
import StarlingSimulator
import StarlingStorage

extension ScenarioRun {
    /// Runs the comparison of sync times and the `DrainPeriod`, if there are any, and adds their verdicts. The rest of
    /// the report remains that of the scenario's end.
    package func runDrainPeriod(adding report: inout Report) throws(ScenarioError) {
        if let verdict = try syncTimeVerdict() { report.verdicts.append(verdict) }
        guard var drainPeriod = DrainPeriod(scenario) else { return }
        var last: TransactionAudit = audit()
        while drainPeriod.continues(after: last, at: elapsed) {
            let end: Double = elapsed + 1
            while let (at, action) = queue.next(until: end) {
                advance(to: at)
                try perform(action)
            }
            advance(to: end)
            last = audit()
        }
        report.verdicts.append(drainPeriod.verdict(last))
    }

    /// Compares the accepted transactions with the chain of the highest honest node.
    func audit() -> TransactionAudit {
        let running: [SimulatedNode] = simulation.nodes.filter { $0.isRunning && isHonest($0.index) }
        let highest: SimulatedNode? = running.max { $0.chain.status.head.number < $1.chain.status.head.number }
        return highest.flatMap { users?.audit(at: $0, in: simulation) } ?? TransactionAudit()
    }
}
