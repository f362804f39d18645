import ArgumentParser
import StarlingCommandSupport
import StarlingModels
import StarlingPrimitives
import StarlingVirtualNetwork

struct PropagationCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "propagation",
        abstract: "Compare the latency and bandwidth of four block propagation policies.",
        usage: "\(Program.name) compare propagation [<options>]",
        discussion: """
              flooding   blocks to all peers
              eth        eth/68: blocks to the square root of the peers, hashes to others
              gossipsub  gossipsub v1.1 with its default parameters and without peer scores
              mesh       blocks/1, Starling's own protocol, and st.piece/1 for large blocks

            The block format is independent of the policy: flooding, eth and gossipsub send whole blocks, and mesh \
            sends compact blocks (short IDs, prefilled transactions, repair symbols). With --form, all policies use \
            the same format.

            mesh uses st.piece/1 for compact blocks with at least 512 KiB of transactions, and for whole blocks of 256 \
            KiB to 4 MiB. '--policies mesh --form whole --pull-share 0' models a topic with trusted publishers.

            Modelled: latency between world regions, jitter, bandwidth and queues at both ends, message order on a \
            connection, validation time, transactions missing from the pools, and the framed size of every message. \
            All policies get the same graph, blocks and pools.

            Not modelled: packet loss, TCP slow start (except with --slow-start), TCP and IP headers, compression, \
            CPU load, transaction gossip, and churn. All connections exist from the start.

            A block counts as received once a node has all of it. Times exclude the proposer. Bytes and messages \
            are counted from the first block on, per block and node, and include mesh maintenance. Duplicates are \
            additional copies of a block, whole or compact.

            Each time is shown with its physical limit: the same percentile of the shortest paths from the proposer \
            to each node in the same graph. A hop costs its latency plus the time to upload one copy of the block: \
            all bytes of a whole block, or the header and short IDs of a compact one. The limit ignores validation, \
            missing transactions, jitter and queues, so no node can receive a block earlier. --validation 0 removes \
            validation from the policies too. The JSON also has validatedLimit, which is the same limit with \
            validation at each hop.

            --ablate runs the following variants instead of the policies, all with compact blocks. Its last columns \
            are the share of blocks that reach 100 honest nodes among 300 attackers within 4 s (see 'compare \
            attacks').

            \(Ablation.allCases.map { "\($0.rawValue): \($0.summary)" }.joined(separator: "\n"))
            """)

    @Option(help: ArgumentHelp("Number of nodes.", valueName: "count"))
    var nodes = 1_000

    @Option(help: ArgumentHelp("Random seed.", valueName: "number"))
    var seed: UInt64 = 1

    @Option(help: ArgumentHelp("Number of blocks, one every 12 seconds.", valueName: "count"))
    var blocks = 10

    @Option(name: .customLong("block-bytes"), help: ArgumentHelp("Size of a block.", valueName: "bytes"))
    var blockBytes = 150_000

    @Option(
        name: .customLong("transaction-bytes"), help: ArgumentHelp("Size of a transaction.", valueName: "bytes"))
    var transactionBytes = 150

    @Option(
        name: .customLong("pool-share"),
        help: ArgumentHelp("Fraction of a block's transactions that are already in a node's pool.", valueName: "share"))
    var poolShare = 0.98

    @Option(
        name: .customLong("fresh-share"),
        help: ArgumentHelp(
            "Fraction of the missing transactions that only the proposer has. The others are missing at random.",
            valueName: "share"))
    var freshShare = 0.0

    @Option(
        help: ArgumentHelp(
            "Number of nodes that a node dials. On average it has twice as many peers, at most 50.", valueName: "count"
        ))
    var dials = 12

    @Option(help: ArgumentHelp("Time to validate a block before it is relayed.", valueName: "ms"))
    var validation = 20

    @Option(help: ArgumentHelp("Time to execute a block before it is announced.", valueName: "ms"))
    var execution = 100

    @Option(
        help: ArgumentHelp(
            """
            Bandwidth of each node in both directions. Default: 1024 Mbit/s for one node in five, 50 Mbit/s for \
            the others.
            """, valueName: "bytes/s"))
    var bandwidth: Double?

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

    @Flag(
        name: .customLong("slow-start"),
        help: "Model TCP slow start: send each message with the congestion window of an idle connection.")
    var slowStart = false

    @Option(help: ArgumentHelp("Comma-separated policies to run.", valueName: "name,…"))
    var policies = "flooding,eth,gossipsub,mesh"

    @Option(
        name: .customLong("pull-share"),
        help: ArgumentHelp(
            "Fraction of mesh nodes that pull blocks. The others only push to their mesh, as earlier releases do.",
            valueName: "share"))
    var pullShare = 1.0

    @Option(
        name: .customLong("pieces-share"),
        help: ArgumentHelp("Fraction of mesh nodes that have st.piece/1.", valueName: "share"))
    var piecesShare: Double = 1

    @Flag(help: "Run an ablation study of blocks/1, with gossipsub as the baseline.")
    var ablate = false

    @Option(
        name: .customLong("attack-seeds"),
        help: ArgumentHelp("Number of networks for each attack of --ablate; 0 for no attacks.", valueName: "count"))
    var attackSeeds = 5

    @OptionGroup var output: ReportOptions

    @Option(
        help: ArgumentHelp("Write the results to this file as HTML with plots.", valueName: "file"),
        completion: .file())
    var html: String?

    func validate() throws {
        guard (2...100_000).contains(nodes) else { throw ValidationError("--nodes must be 2 to 100000") }
        guard (1...1_000).contains(blocks) else { throw ValidationError("--blocks must be 1 to 1000") }
        guard (1_000...10_000_000).contains(blockBytes) else {
            throw ValidationError("--block-bytes must be 1000 to 10000000")
        }
        guard (100...blockBytes).contains(transactionBytes) else {
            throw ValidationError("--transaction-bytes must be 100 to --block-bytes")
        }
        guard blockBytes / transactionBytes <= 65_535 else {
            throw ValidationError("--block-bytes / --transaction-bytes must be at most 65535")
        }
        for (name, share) in [("pool", poolShare), ("fresh", freshShare), ("pull", pullShare), ("pieces", piecesShare)]
        where !(0...1).contains(share) {
            throw ValidationError("--\(name)-share must be 0 to 1")
        }
        guard (1...25).contains(dials) else { throw ValidationError("--dials must be 1 to 25") }
        guard validation >= 0, execution >= 0 else {
            throw ValidationError("--validation and --execution must not be negative")
        }
        guard bandwidth.map({ $0 >= 10_000 }) ?? true else {
            throw ValidationError("--bandwidth must be at least 10000")
        }
        guard lazyShare.map({ (0...1).contains($0) }) ?? true else {
            throw ValidationError("--lazy-share must be 0 to 1")
        }
        guard (0...10_000).contains(attackSeeds) else { throw ValidationError("--attack-seeds must be 0 to 10000") }
        guard !ablate || form == nil else { throw ValidationError("--ablate always uses compact blocks; omit --form") }
        _ = try (chosen, chosenForm)
    }

    private var chosen: [RelayPolicy] { get throws { try CompareOutput.cases(policies, "policies") } }

    private var chosenForm: BlockForm? { get throws { try CompareOutput.choice(form, "form") } }

    private func scenario() throws -> PropagationScenario {
        var scenario = PropagationScenario()
        scenario.nodes = nodes
        scenario.seed = seed
        scenario.blocks = blocks
        scenario.blockBytes = blockBytes
        scenario.transactionBytes = transactionBytes
        scenario.poolShare = poolShare
        scenario.freshShare = freshShare
        scenario.dials = dials
        scenario.validation = .milliseconds(validation)
        scenario.execution = .milliseconds(execution)
        if let bandwidth {
            scenario.links.lines = []
            scenario.links.uploadBytesPerSecond = bandwidth
            scenario.links.downloadBytesPerSecond = bandwidth
        }
        scenario.form = try chosenForm
        scenario.lazyShare = lazyShare
        scenario.slowStart = slowStart
        scenario.pullShare = pullShare
        scenario.piecesShare = piecesShare
        return scenario
    }

    func run() throws {
        let scenario = try scenario()
        let variants = ablate ? Ablation.allCases.map { ($0.policy, Optional($0)) } : try chosen.map { ($0, nil) }
        var results: [(row: PropagationRow, result: Propagation)] = []
        let bar = ProgressLine()
        for (policy, ablation) in variants {
            let name = ablation?.rawValue ?? policy.rawValue
            bar.update(Double(results.count) / Double(variants.count), "\(name), \(nodes) nodes")
            let start = ContinuousClock.now
            let result = Propagation.run(policy, ablation?.applied(to: scenario) ?? scenario)
            var row = PropagationRow(result, variant: ablation?.rawValue, took: .now - start)
            if let ablation, attackSeeds > 0 { row.inTime = inTime(ablation, scenario) }
            results.append((row, result))
        }
        bar.end()
        let rows = results.map(\.row)
        var table = TextTable(PropagationRow.titles(of: rows))
        for row in rows { table.append(row.cells(against: rows).map(\.text)) }
        if output.json { printJSON(try CompareOutput.json(rows)) } else { print(table.text) }
        if !output.json { print("In parentheses: the physical limit. Peak memory \(CompareOutput.peakMemory) MiB") }
        try CompareOutput.write(rows, to: output.jsonFile)
        try CompareOutput.write(PropagationPage(results).text, to: html)
    }

    /// The share of blocks that reach honest nodes in time under each attack.
    private func inTime(_ ablation: Ablation, _ scenario: PropagationScenario) -> [String: Double] {
        var attack = AttackScenario()
        (attack.honest, attack.sybils) = (100, 300)
        attack.network.pullShare = scenario.pullShare
        attack.network = ablation.applied(to: attack.network)
        var shares: [String: Double] = [:]
        for kind in AttackScenario.Kind.allCases {
            attack.kind = kind
            shares[kind.rawValue] = AttacksCommand.meanShare(ablation.policy, attack, seeds: attackSeeds)
        }
        return shares
    }
}
