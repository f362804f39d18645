import ArgumentParser
import StarlingCommandSupport
import StarlingModels
import StarlingPrimitives
import StarlingVirtualNetwork

struct LookupCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "lookup",
        abstract: "Compare six algorithms for looking up nodes and rare items.",
        usage: "\(Program.name) compare lookup [<options>]",
        discussion: """
            To find the node nearest to a key:
            kademlia      17 buckets of 16, 3 concurrent queries: this node's own lookup
            chord         a ring with fingers at powers of two and 16 successors
            pastry        prefixes of 4 bits and a leaf set of 16
            To find any node with a rare item:
            flooding      a random graph of degree about 25, with queries of 3 hops
            random-walks  the same graph, with 16 walkers of at most 1024 steps
            superpeers    one node in 50 indexes the others' items; each leaf has 4
                          superpeers, which flood a query for 2 hops among themselves

            Kademlia searches for the 16 nearest nodes and queries them all; chord and pastry stop at the nearest. \
            Their responses have up to 4 nodes, in case some are dead. All routing tables are full when those nodes \
            die, and aren't repaired. Messages have the sizes of discv4's FindNode and Neighbors, with IPv4 and UDP.

            Not modelled: endpoint proofs, loss, distances between nodes (a query takes 100 ms, or 500 ms to a dead \
            node), nodes that join and leave, tables that fill slowly, the upload of indexes to superpeers.
            """)

    @Option(help: ArgumentHelp("Comma-separated numbers of nodes.", valueName: "count,…"))
    var nodes = "1000,10000"

    @Option(help: ArgumentHelp("Comma-separated methods.", valueName: "name,…"))
    var methods = SearchMethod.allCases.map(\.rawValue).joined(separator: ",")

    @Option(help: ArgumentHelp("Random seed.", valueName: "number"))
    var seed: UInt64 = 1

    @Option(help: ArgumentHelp("Number of searches.", valueName: "count"))
    var searches = 1_000

    @Option(help: ArgumentHelp("Comma-separated percentages of dead nodes.", valueName: "percent,…"))
    var dead = "0,20"

    @Option(
        name: .customLong("item-share"),
        help: ArgumentHelp("Fraction of the nodes that have the rare item.", valueName: "share"))
    var itemShare = 0.001

    @OptionGroup var output: ReportOptions

    private func numbers(_ text: String, _ name: String, _ range: ClosedRange<Int>) throws -> [Int] {
        try text.split(separator: ",").map { part in
            guard let number = Int(part), range.contains(number) else {
                throw ValidationError("--\(name) must be \(range.lowerBound) to \(range.upperBound)")
            }
            return number
        }
    }

    private var chosen: [SearchMethod] { get throws { try CompareOutput.cases(methods, "methods") } }

    func validate() throws {
        _ = try chosen
        _ = try numbers(nodes, "nodes", 32...100_000)
        _ = try numbers(dead, "dead", 0...95)
        guard (1...1_000_000).contains(searches) else { throw ValidationError("--searches must be 1 to 1000000") }
        guard itemShare > 0, itemShare <= 1 else { throw ValidationError("--item-share must be above 0, up to 1") }
    }

    func run() throws {
        var rows: [LookupRow] = []
        for count in try numbers(nodes, "nodes", 32...100_000) {
            for percentage in try numbers(dead, "dead", 0...95) {
                for method in try chosen {
                    var scenario = SearchScenario()
                    scenario.nodes = count
                    scenario.seed = seed
                    scenario.searches = searches
                    scenario.deadShare = Double(percentage) / 100
                    scenario.itemShare = itemShare
                    rows.append(LookupRow(SearchResult.run(method, scenario)))
                }
            }
        }
        var table = TextTable(LookupRow.titles)
        for row in rows { table.append(row.cells) }
        if output.json { printJSON(try CompareOutput.json(rows)) } else { print(table.text) }
        try CompareOutput.write(rows, to: output.jsonFile)
    }
}

/// The results of one method: medians, and 95th and 99th percentiles.
struct LookupRow: Codable {
    struct Quantiles: Codable {
        let p50: Double
        let p95: Double
        let p99: Double

        init(_ distribution: Distribution) {
            p50 = distribution.quantile(0.5) ?? 0
            p95 = distribution.quantile(0.95) ?? 0
            p99 = distribution.quantile(0.99) ?? 0
        }

        func text(_ digits: Int, per unit: Double = 1) -> String {
            [p50, p95, p99].map { ($0 / unit).text(digits) }.joined(separator: " / ")
        }
    }

    let method: String
    let nodes: Int
    let dead: Double
    let success: Double
    let hops: Quantiles
    let messages: Quantiles
    let bytes: Quantiles
    let seconds: Quantiles

    init(_ result: SearchResult) {
        method = result.method.rawValue
        nodes = result.nodes
        dead = result.deadShare
        success = result.success
        hops = Quantiles(result.hops)
        messages = Quantiles(result.messages)
        bytes = Quantiles(result.bytes)
        seconds = Quantiles(result.seconds)
    }

    static let titles = [
        "method", "nodes", "dead %", "found %", "hops p50/95/99", "messages p50/95/99", "kB p50/95/99",
        "seconds p50/95/99",
    ]

    var cells: [String] {
        [
            method, "\(nodes)", (100 * dead).text(0), (100 * success).text(1), hops.text(0), messages.text(0),
            bytes.text(1, per: 1_000), seconds.text(1),
        ]
    }
}
