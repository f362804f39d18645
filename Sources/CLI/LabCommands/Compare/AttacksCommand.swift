import ArgumentParser
import Dispatch
import Foundation
import StarlingCommandSupport
import StarlingModels
import StarlingPrimitives
import Synchronization

struct AttacksCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "attacks",
        abstract: "Measure how many Sybil nodes an attacker needs to disrupt block propagation.",
        usage: "\(Program.name) compare attacks [<options>]",
        discussion: """
            In each attack, the attacker's nodes
              covert-flash         relay normally at first, then all stop at once
              cold-boot            join the meshes at the start, and relay nothing
              false-announcements  do the same, but announce each block to all peers

            The attacker's nodes dial honest nodes until those have 50 peers. Honest nodes dial at random, so some \
            of their connections also go to the attacker. Honest nodes produce the blocks. A policy withstands an \
            attack if 99 % of the honest nodes receive a block within --within seconds, averaged over all seeds. \
            The command bisects for the number of attacking nodes at which the policy fails.

            Not modelled: a node's other defences, which are subnet limits, reputation, new dials, and the \
            downloader, which fetches a missed block once a later one is known. gossipsub runs without peer \
            scoring, as it does by default.
            """)

    @Option(help: ArgumentHelp("Number of honest nodes.", valueName: "count"))
    var honest = 300

    @Option(help: ArgumentHelp("Number of random networks for each number of attackers.", valueName: "count"))
    var seeds = 100

    @Option(help: ArgumentHelp("Time within which a block should arrive.", valueName: "seconds"))
    var within = 4.0

    @Option(
        name: .customLong("most-ratio"),
        help: ArgumentHelp("Maximum number of the attacker's nodes per honest node.", valueName: "ratio"))
    var mostRatio = 8.0

    @Option(
        name: .customLong("pool-share"),
        help: ArgumentHelp("Fraction of a block's transactions that are already in a node's pool.", valueName: "share"))
    var poolShare = 0.98

    @Option(help: ArgumentHelp("Comma-separated policies to attack.", valueName: "name,…"))
    var policies = "gossipsub,mesh"

    @Option(help: ArgumentHelp("Comma-separated attacks.", valueName: "name,…"))
    var attacks = AttackScenario.Kind.allCases.map(\.rawValue).joined(separator: ",")

    @Option(help: ArgumentHelp("Block format: whole or compact. Default: each policy's own.", valueName: "form"))
    var form: String?

    @Option(
        name: .customLong("lazy-share"),
        help: ArgumentHelp(
            """
            Fraction of non-mesh peers that receive announcements at each heartbeat. Default: 0.25 for gossipsub, \
            0.6 for mesh.
            """, valueName: "share"))
    var lazyShare: Double?

    @OptionGroup var output: ReportOptions

    func validate() throws {
        guard (20...2_000).contains(honest) else { throw ValidationError("--honest must be 20 to 2000") }
        guard (1...10_000).contains(seeds) else { throw ValidationError("--seeds must be 1 to 10000") }
        guard (0.1...5).contains(within) else { throw ValidationError("--within must be 0.1 to 5") }
        guard (0.5...30).contains(mostRatio) else { throw ValidationError("--most-ratio must be 0.5 to 30") }
        guard (0...1).contains(poolShare) else { throw ValidationError("--pool-share must be 0 to 1") }
        guard lazyShare.map({ (0...1).contains($0) }) ?? true else {
            throw ValidationError("--lazy-share must be 0 to 1")
        }
        _ = try (chosenPolicies, chosenAttacks, chosenForm)
    }

    private var chosenPolicies: [RelayPolicy] { get throws { try CompareOutput.cases(policies, "policies") } }

    private var chosenForm: BlockForm? { get throws { try CompareOutput.choice(form, "form") } }

    private var chosenAttacks: [AttackScenario.Kind] { get throws { try CompareOutput.cases(attacks, "attacks") } }

    func run() throws {
        var rows: [AttackRow] = []
        var table = TextTable(AttackRow.titles)
        let bar = ProgressLine()
        // The progress bar expects one attempt without attackers, one at the maximum, and a bisection down to 1/8.
        let steps = 2 + log2(mostRatio / 0.125).rounded(.up)
        let searches = Double(try chosenAttacks.count * chosenPolicies.count)
        for attack in try chosenAttacks {
            for policy in try chosenPolicies {
                var scenario = AttackScenario()
                scenario.kind = attack
                scenario.honest = honest
                scenario.within = .milliseconds(Int(within * 1_000))
                scenario.network.poolShare = poolShare
                scenario.network.form = try chosenForm
                scenario.network.lazyShare = lazyShare
                var step = 0.0
                let budget = AttackBudget.search(policy, scenario, seeds: seeds, mostRatio: mostRatio) { attempt in
                    let done = (Double(rows.count) + min(1, step / steps)) / searches
                    let ratio = Double(attempt.sybils) / Double(honest)
                    bar.update(
                        done, "\(attack.rawValue), \(policy.rawValue): \(ratio.text(2)) attackers per honest node")
                    step += 1
                    return Self.meanShare(policy, attempt, seeds: seeds)
                }
                rows.append(AttackRow(budget))
                table.append(AttackRow(budget).cells)
            }
        }
        bar.end()
        if output.json { printJSON(try CompareOutput.json(rows)) } else { print(table.text) }
        try CompareOutput.write(rows, to: output.jsonFile)
    }

    /// Returns the share of honest nodes that receive a block in time, averaged over all seeds, which run in parallel.
    static func meanShare(_ policy: RelayPolicy, _ scenario: AttackScenario, seeds: Int) -> Double {
        let shares = Mutex([Double](repeating: 0, count: seeds))
        DispatchQueue.concurrentPerform(iterations: seeds) { index in
            var scenario = scenario
            scenario.seed = UInt64(index) + 1
            let share = scenario.share(policy)
            shares.withLock { $0[index] = share }
        }
        // The sum is taken in the order of the seeds, so that it is reproducible.
        return shares.withLock { $0.reduce(0, +) } / Double(seeds)
    }
}

/// The strength of an attack that a policy withstands.
struct AttackRow: Codable {
    struct Attempt: Codable {
        let attackersPerHonest: Double
        let inTime: Double
    }

    let attack: String
    let policy: String
    let seeds: Int
    let holds: Double?
    let fails: Double?
    let attempts: [Attempt]

    init(_ budget: AttackBudget) {
        attack = budget.kind.rawValue
        policy = budget.policy.rawValue
        seeds = budget.seeds
        holds = budget.holds
        fails = budget.fails
        attempts = budget.tried.sorted { $0.ratio < $1.ratio }
            .map { Attempt(attackersPerHonest: $0.ratio, inTime: $0.share) }
    }

    static let titles = ["attack", "policy", "passes at", "fails at", "attackers per honest node: in time %"]

    var cells: [String] {
        let shares = attempts.map { "\($0.attackersPerHonest.text(2)): \((100 * $0.inTime).text(1))" }
        return [
            attack, policy, holds?.text(2) ?? "-", fails?.text(2) ?? "-", shares.joined(separator: "  "),
        ]
    }
}
