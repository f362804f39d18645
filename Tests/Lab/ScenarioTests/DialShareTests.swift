import StarlingDiscovery
import StarlingPrimitives
import StarlingScenarios
import Testing

@testable import StarlingNodeCore
@testable import StarlingSimulator

@Suite("Verifying nodes on demand gives an eclipse attacker no larger share of dials")
struct DialShareTests {
    /// Runs a network in which a third of the nodes name only each other, and ping and dial everybody.
    ///
    /// - Parameter isOnDemand: false makes honest nodes verify every node at once, as the attacker's always do.
    /// - Returns: the number of dials of honest nodes, and how many of them went to the attacker.
    private func dials(subnets: Int, isOnDemand: Bool, seed: UInt64) throws -> (all: Int, hostile: Int) {
        let scenario = try ScenarioFileTests.parse(
            """
            { nodes: \(isLongRun ? 180 : 60), seconds: 20, start_within: 10, max_peers: 25, blocks: { signers: 3 },
              network: { regions: "world" }, adversaries: [{ behaviour: "eclipse", share: 0.33, at: 0, ranges: \(subnets) }] }
            """)
        let run = try ScenarioRun(scenario, seed: seed, crypto: .plain)
        var targets: [Endpoint] = []
        run.simulation.inputObserver = { node, _, _ in
            if !isOnDemand || node.behaviour != nil { node.core.discovery.sample = nil }
        }
        run.simulation.observer = { node, effect, _ in
            if node.behaviour == nil, case .dial(_, let endpoint, _) = effect { targets.append(endpoint) }
        }
        try run.run()
        let hostile = Set(run.simulation.nodes.filter { $0.behaviour != nil }.map(\.endpoint))
        return (targets.count, targets.count(where: hostile.contains))
    }

    @Test(arguments: isLongRun ? [2, 60] : [20])
    func share(subnets: Int) throws {
        let shares = try [true, false].map { isOnDemand in
            let runs = try (1...(isLongRun ? 3 : 4)).map {
                try dials(subnets: subnets, isOnDemand: isOnDemand, seed: $0)
            }
            return Double(runs.map(\.hostile).reduce(0, +)) / Double(runs.map(\.all).reduce(0, +))
        }
        print("attacker in \(subnets) subnets: share of dials \(shares[0]) on demand, \(shares[1]) at once")
        #expect(shares[1] > 0)
        // The margin is about four times the sampling error of the pooled runs.
        #expect(shares[0] <= shares[1] + 0.05)
    }
}
