import ArgumentParser
import Dispatch
import Foundation
import StarlingCommandSupport
import StarlingModels
import StarlingPrimitives
import StarlingVirtualNetwork
import Synchronization

struct SlotsCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "slots",
        abstract: "Measure how many IP addresses an eclipse attacker needs for half of a node's outbound slots.",
        usage: "\(Program.name) compare slots [<options>]",
        discussion: """
            one-subnet    many IDs at addresses of one /24
            many-subnets  many IDs at addresses in distinct /16s
            node-list     a DNS node list with only the attacker's nodes, one per address
            unsolicited   many IDs that ping the node before it has found any peer
            slot-hijack   the same after a restart, while most honest nodes have no free slot

            The node's own code selects which peers to dial and keep. Discovery finds three honest nodes a second, of \
            which a fifth has a free slot, a twentieth with slot-hijack. The attacker's nodes always accept. They bring no \
            blocks, and only transactions that no block includes, which cost nothing. An attack fails if on average at \
            least half of the dialed peers are honest in the second half of half an hour, with every seed. 'budget' is \
            the number of addresses in the paper that describes the attack.

            Not modelled: the discovery table, which limits the attacker's nodes further, and inbound peers.
            """)

    @Option(help: ArgumentHelp("Number of seeds for each number of addresses.", valueName: "count"))
    var seeds = 100

    @Option(help: ArgumentHelp("Comma-separated attacks.", valueName: "name,…"))
    var attacks = SlotScenario.Attack.allCases.map(\.rawValue).joined(separator: ",")

    @Option(help: ArgumentHelp("Maximum number of addresses.", valueName: "count"))
    var most = 1_024

    func validate() throws {
        guard (1...10_000).contains(seeds) else { throw ValidationError("--seeds must be 1 to 10000") }
        guard (28...65_536).contains(most) else { throw ValidationError("--most must be 28 to 65536") }
        _ = try chosen
    }

    private var chosen: [SlotScenario.Attack] { get throws { try CompareOutput.cases(attacks, "attacks") } }

    func run() throws {
        var table = TextTable(["attack", "budget", "honest % at budget, worst / median", "passes at", "fails at"])
        let bar = ProgressLine()
        let attacks = try chosen
        for (index, attack) in attacks.enumerated() {
            let budget = SlotBudget.search(attack, most: most) { scenario in
                bar.update(Double(index) / Double(attacks.count), "\(attack.rawValue), \(scenario.addresses) addresses")
                return shares(scenario)
            }
            let (worst, median) = (budget.shares.values.first ?? 0, budget.shares.quantile(0.5) ?? 0)
            table.append([
                attack.rawValue, "\(attack.budget)", "\((100 * worst).text(0)) / \((100 * median).text(0))",
                "\(budget.holds)", budget.fails.map(String.init) ?? "-",
            ])
        }
        bar.end()
        print(table.text)
    }

    private func shares(_ scenario: SlotScenario) -> [Double] {
        let shares = Mutex([Double](repeating: 0, count: seeds))
        DispatchQueue.concurrentPerform(iterations: seeds) { index in
            var one = scenario
            one.seed = UInt64(index) + 1
            let share = one.honestShare()
            shares.withLock { $0[index] = share }
        }
        return shares.withLock { $0 }
    }
}
