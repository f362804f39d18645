import ArgumentParser
import Foundation
import StarlingCommandSupport
import StarlingModels
import StarlingPrimitives
import StarlingSansIO

/// The options of `starling simulate crawl`.
struct CrawlOptions: ParsableArguments {
    /// The word that selects this mode in place of a scenario name.
    static let name = "crawl"
    static let about = "Crawls a network of 50000 discv5 nodes, starting from one ENR."
    /// The share of live nodes that a crawl has to find.
    private static let goal = 0.99

    @Option(
        help: ArgumentHelp(
            "Percentage of dead nodes that remain in routing tables.", valueName: "percent"))
    var dead = 5.0

    @Option(help: ArgumentHelp("Percentage of datagrams that are lost.", valueName: "percent"))
    var loss = 0.0

    func validate() throws {
        guard (0...95).contains(dead) else { throw ValidationError("--dead must be 0 to 95") }
        guard (0...50).contains(loss) else { throw ValidationError("--loss must be 0 to 50") }
    }

    func run(nodes: Int?, seed: UInt64, quiet: Bool) throws {
        var scenario = CrawlScenario()
        scenario.nodes = nodes ?? scenario.nodes
        scenario.seed = seed
        scenario.deadShare = dead / 100
        scenario.loss = loss / 100
        guard (2...1_000_000).contains(scenario.nodes) else { throw ValidationError("--nodes must be 2 to 1000000") }
        let bar = ProgressLine(showsBar: !quiet)
        let clock = ContinuousClock()
        let (begin, processor) = (clock.now, Foundation.clock())
        bar.update(0, "creating \(scenario.nodes) nodes")
        let result = scenario.run { result in
            let visited = result.found + result.silent
            bar.update(
                Double(visited) / Double(scenario.nodes),
                "\(result.duration.inSeconds.text(0)) s: \(result.found) nodes have responded, \(result.silent) haven't"
            )
        }
        bar.end()
        let took = begin.duration(to: clock.now).inSeconds
        let worked = Double(Foundation.clock() - processor) / Double(CLOCKS_PER_SEC)
        let share = Double(result.found) / Double(result.alive)
        print(
            """
            \(scenario.nodes) nodes with the real discv5 and its encryption, seed \(seed)
            found     \(result.found) of \(result.alive) live nodes (\((100 * share).text(2)) %); \
            \(result.silent) didn't respond
            virtual   \(result.duration.inSeconds.text(1)) s
            real      \(took.text(1)) s, \(worked.text(1)) s of CPU time, at most \(CompareOutput.peakMemory) MiB
            sent      \(Self.text(result.sent))
            received  \(Self.text(result.received))
            trace     \(result.trace.hex.prefix(18))
            """)
        if share < Self.goal { throw ExitCode(4) }
    }

    private static func text(_ traffic: CrawlResult.Traffic) -> String {
        "\(traffic.datagrams) datagrams, \((Double(traffic.bytes) / 1e6).text(1)) MB"
    }
}
