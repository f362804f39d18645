package import StarlingLab
package import StarlingSimulator

/// Finds the number of hostile nodes at which a scenario's network no longer delivers enough messages to every honest
/// node.
package struct DeliveryBudget: Sendable {
    /// The results for one number of hostile nodes, over some seeds.
    package struct Attempt: Sendable {
        /// The number of hostile nodes.
        package let attackers: Int
        /// The share of timely deliveries to honest nodes, over all seeds.
        package let delivered: Double
        /// The share with the worst seed.
        package let worst: Double
        /// The lowest share of any node with any seed. The attempt passes or fails by this value.
        package let worstNode: Double
        /// The other invariant checks that failed, each with its number of failing seeds.
        package let failed: [String: Int]
    }

    /// The name of the scenario.
    package let scenario: String
    /// The number of honest nodes.
    package let honest: Int
    /// The number of seeds per attempt.
    package let seeds: Int
    /// The attempts, by ascending number of hostile nodes.
    package let attempts: [Attempt]
    /// The highest number of hostile nodes at which every honest node still gets its `deliveryShare`; nil if there is
    /// none within the bounds.
    package let holds: Int?
    /// The lowest number of hostile nodes at which some honest node doesn't; nil if there is none within the bounds.
    package let fails: Int?

    /// Searches by bisection, to a precision of a tenth of the honest nodes. The honest nodes, their resources and
    /// their load stay the same.
    ///
    /// - Parameters:
    ///   - mostRatio: the upper bound, in hostile nodes per honest one.
    ///   - jobs: the number of concurrent runs.
    ///   - progress: called with the current number of hostile nodes, and the progress of its runs.
    package static func search(
        _ scenario: Scenario, seeds: [UInt64], mostRatio: Double, crypto: Simulation.Crypto, jobs: Int,
        progress: @escaping (Int, SeedRuns.Progress) -> Void = { _, _ in }
    ) throws(ScenarioError) -> DeliveryBudget {
        guard scenario.limits.deliverySeconds != nil, !scenario.adversaries.isEmpty else {
            throw ScenarioError("\(scenario.name) has no adversaries, or no 'delivery_seconds'")
        }
        let honest = scenario.honestCount
        var attempts: [Attempt] = []
        func holds(_ attackers: Int) throws(ScenarioError) -> Bool {
            let attempt = try Self.attempt(scenario.attacked(by: attackers), attackers, seeds, crypto, jobs) {
                progress(attackers, $0)
            }
            attempts.append(attempt)
            return attempt.worstNode >= scenario.limits.deliveryShare
        }
        var (good, bad) = (0, max(1, Int((mostRatio * Double(honest)).rounded())))
        var (low, high): (Int?, Int?) = (nil, nil)
        if try !holds(0) {
            high = 0
        } else if try holds(bad) {
            low = bad
        } else {
            while bad - good > max(1, honest / 10) {
                let middle = (good + bad) / 2
                if try holds(middle) { good = middle } else { bad = middle }
            }
            (low, high) = (good, bad)
        }
        return DeliveryBudget(
            scenario: scenario.name, honest: honest, seeds: seeds.count,
            attempts: attempts.sorted { $0.attackers < $1.attackers }, holds: low, fails: high)
    }

    private static func attempt(
        _ scenario: Scenario, _ attackers: Int, _ seeds: [UInt64], _ crypto: Simulation.Crypto, _ jobs: Int,
        _ progress: @escaping (SeedRuns.Progress) -> Void
    ) throws(ScenarioError) -> Attempt {
        var (pairs, delivered, worst, worstNode) = (0, 0, 1.0, 1.0)
        var failed: [String: Int] = [:]
        try SeedRuns.each(seeds, of: scenario, crypto: crypto, jobs: jobs, progress: progress) { report in
            guard let delivery = report.delivery else { return }
            pairs += delivery.pairs
            delivered += delivery.delivered
            worst = min(worst, delivery.share)
            worstNode = min(worstNode, delivery.pairs > 0 ? delivery.worstNodeShare : 0)
            for verdict in report.verdicts where verdict.outcome == .fails && verdict.name != delivery.checker {
                failed[verdict.name, default: 0] += 1
            }
        }
        return Attempt(
            attackers: attackers, delivered: pairs > 0 ? Double(delivered) / Double(pairs) : 0, worst: worst,
            worstNode: worstNode, failed: failed)
    }
}

extension Scenario {
    /// The number of honest nodes.
    var honestCount: Int { nodes - adversaries.reduce(0) { $0 + $1.count(of: nodes) } }

    /// The scenario with the same honest nodes and another number of hostile ones, in the same proportions of
    /// behaviours.
    func attacked(by attackers: Int) -> Scenario {
        let honest = honestCount
        let before = max(1, nodes - honest)
        var scenario = self
        scenario.nodes = honest + attackers
        // Cumulative sums are rounded, so that the total is exact.
        var (sum, taken) = (0, 0)
        for index in adversaries.indices {
            sum += adversaries[index].count(of: nodes)
            let end = (attackers * sum + before / 2) / before
            scenario.adversaries[index].share = Double(end - taken) / Double(scenario.nodes)
            taken = end
        }
        return scenario
    }
}

extension Scenario.Adversary {
    /// The number of these adversaries among `nodes` nodes, rounded up. The epsilon absorbs floating-point error.
    func count(of nodes: Int) -> Int { Int((share * Double(nodes) - 1e-9).rounded(.up)) }
}
