import ArgumentParser
import Foundation
import StarlingCommandSupport
import StarlingLab
import StarlingPrimitives
import StarlingScenarios
import StarlingSimulator

struct BudgetsCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "budgets",
        abstract: "Measure how many hostile nodes it takes to disrupt delivery between honest nodes.",
        usage: "\(Program.name) compare budgets [<options>] [<scenarios> ...]",
        discussion: """
            Runs scenarios that have adversaries and 'delivery_seconds', with a fixed number of honest nodes. The \
            command bisects for the number of hostile nodes at which, with any seed, an honest node receives less \
            than the scenario's required share (99 %) of all transactions and blocks in time. Other invariant \
            checks that fail are listed, but don't stop the search.

            Unlike the other comparisons, this one simulates full nodes, with sessions, chains and reputation.
            """)

    @Argument(
        help: "Scenario files, or names of scenarios in Testnet/scenarios. Default: all suitable ones.",
        completion: Completions.scenarios())
    var scenarios: [String] = []

    @Option(help: ArgumentHelp("Number of seeds for each number of hostile nodes.", valueName: "count"))
    var seeds = 4

    @Option(
        name: .customLong("most-ratio"),
        help: ArgumentHelp("Maximum number of hostile nodes per honest node.", valueName: "ratio"))
    var mostRatio = 4.0

    @Option(
        help: ArgumentHelp(
            "Number of seeds that run in parallel. Default: the number of cores. It doesn't affect the results.",
            valueName: "count"))
    var jobs: Int?

    @OptionGroup var output: ReportOptions

    @Flag(help: "Show no progress bar.")
    var quiet = false

    func validate() throws {
        guard (1...10_000).contains(seeds) else { throw ValidationError("--seeds must be 1 to 10000") }
        guard (0.1...30).contains(mostRatio) else { throw ValidationError("--most-ratio must be 0.1 to 30") }
        guard jobs.map({ (1...1024).contains($0) }) ?? true else { throw ValidationError("--jobs must be 1 to 1024") }
    }

    func run() throws {
        var rows: [BudgetRow] = []
        do {
            for scenario in try chosen() {
                let bar = ProgressLine(showsBar: !quiet)
                let budget = try DeliveryBudget.search(
                    scenario, seeds: (1...UInt64(seeds)).map { $0 }, mostRatio: mostRatio, crypto: .plain,
                    jobs: jobs ?? ProcessInfo.processInfo.activeProcessorCount
                ) { attackers, progress in
                    bar.update(progress, "\(scenario.name), \(attackers) hostile: ")
                }
                bar.end()
                rows.append(BudgetRow(budget))
                // Each search takes long, so the results so far are saved in case a later one fails.
                try CompareOutput.write(rows, to: output.jsonFile)
            }
        } catch let error as ScenarioError {
            throw CleanExit.failure("budgets: \(error)")
        }
        var table = TextTable(BudgetRow.titles)
        for row in rows { table.append(row.cells) }
        if output.json { printJSON(try CompareOutput.json(rows)) } else { print(table.text) }
        for row in rows where !output.json { row.printFailures() }
    }

    private func chosen() throws -> [Scenario] {
        if !scenarios.isEmpty { return try scenarios.map { try ScenarioFolder.scenario($0) } }
        return try ScenarioFolder.names().map { try ScenarioFolder.scenario($0) }
            .filter { !$0.adversaries.isEmpty && $0.limits.deliverySeconds != nil }
    }
}

/// The number of hostile nodes that a network withstands.
struct BudgetRow: Codable {
    struct Attempt: Codable {
        let attackers: Int
        let delivered: Double
        let worstSeed: Double
        let worstNode: Double
        let otherFailures: [String: Int]
    }

    let scenario: String
    let honest: Int
    let seeds: Int
    let holds: Int?
    let fails: Int?
    let attempts: [Attempt]

    init(_ budget: DeliveryBudget) {
        scenario = budget.scenario
        honest = budget.honest
        seeds = budget.seeds
        holds = budget.holds
        fails = budget.fails
        attempts = budget.attempts.map {
            Attempt(
                attackers: $0.attackers, delivered: $0.delivered, worstSeed: $0.worst,
                worstNode: $0.worstNode, otherFailures: $0.failed)
        }
    }

    static let titles = [
        "attack", "honest", "passes at", "fails at", "per honest node", "hostile: delivered to the worst node %",
    ]

    var cells: [String] {
        func ratio(_ attackers: Int?) -> String { attackers.map { (Double($0) / Double(honest)).text(2) } ?? "-" }
        let shares = attempts.map { "\($0.attackers): \((100 * $0.worstNode).text(2))" }
        return [
            scenario, "\(honest)", holds.map(String.init) ?? "-", fails.map(String.init) ?? "-",
            "\(ratio(holds)), \(ratio(fails))", shares.joined(separator: "  "),
        ]
    }

    /// Lists the other invariant checks that failed, with the lowest number of hostile nodes at which each did.
    func printFailures() {
        var first: [String: (attackers: Int, seeds: Int)] = [:]
        for attempt in attempts {
            for (name, count) in attempt.otherFailures where first[name] == nil {
                first[name] = (attempt.attackers, count)
            }
        }
        for (name, found) in first.sorted(by: { ($0.value.attackers, $0.key) < ($1.value.attackers, $1.key) }) {
            print(
                "\(scenario): with \(found.attackers) hostile nodes, \(found.seeds) of \(seeds) seeds fail the check "
                    + "'\(name)'"
            )
        }
    }
}
