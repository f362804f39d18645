import ArgumentParser
import Foundation
import StarlingCommandSupport
import StarlingEngines
import StarlingFiles
import StarlingLab
import StarlingPrimitives
import StarlingSansIO
import StarlingScenarios
import StarlingSimulator

package struct SimulateCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "simulate",
        abstract: "Run a scenario in the deterministic simulator: full nodes, virtual time, faults and adversaries.",
        discussion: """
            Runs are deterministic: the same scenario, seed, binary and libraries give the same trace hash.

            Exit codes:
              0  All invariant checks pass.
              1  A step or an assertion in the file failed, the run failed, or a comparison found a difference.
              3  Safety violation: agreement, penalties, bans, limits, discovery tables.
              4  Liveness violation: progress, propagation, lagging nodes.
              5  Inconclusive: no violation, but a step, fault, fork, limit or check didn't run.
            With several seeds, the worst result counts. A failed run is printed with the command that reproduces \
            it.

            --nodes 120 --maxpeers 12 turns any scenario into a sparse network.

            'simulate twins --consensus <name>' runs Twins tests of validator agreement. Two instances share one \
            validator key, so they equivocate like a Byzantine validator. Each case duplicates different validators \
            and drops different messages.

            'simulate crawl' runs the crawler of 'discv5 crawl' on a network of 50000 discv5 nodes (or --nodes), \
            starting from one ENR. All packets are real and encrypted. Routing tables start full, and traffic \
            between the crawled nodes isn't simulated. Exit code 4 means that less than 99 % of the live nodes were \
            found.

            'simulate public-network' syncs a new node from simulated go-ethereum, Nethermind, Besu, reth and Erigon \
            peers. Of 50000 nodes (or --nodes), 1 in 1000 is on its chain, and 90 % of those are full.
            """)

    @Argument(
        help: "A scenario file, or the name of one in Testnet/scenarios or Testnet/playbooks.",
        completion: Completions.scenarios(and: [TwinsOptions.name, CrawlOptions.name, PublicNetworkSimulation.name]))
    var scenario: String?

    @Option(
        help: ArgumentHelp(
            "Consensus: \(Program.pluginNames.joined(separator: ", ")). Default: the scenario's, or clique.",
            valueName: "name"),
        completion: .list(Program.pluginNames))
    var consensus: String?

    @Option(help: ExternalConsensus.help, completion: .file())
    var consensusProgram: String?

    @Option(help: ArgumentHelp("Number of nodes. Default: the scenario's.", valueName: "count"))
    var nodes: Int?

    @Option(
        name: .customLong("maxpeers"),
        help: ArgumentHelp("Maximum number of peers of a node. Default: the scenario's.", valueName: "count"))
    var maxPeers: Int?

    @Option(help: ArgumentHelp("Random seed.", valueName: "number"))
    var seed: UInt64 = 1

    @Option(
        help: ArgumentHelp("Run a range of seeds, such as 1..20, and summarize the results.", valueName: "from..to"))
    var seeds: String?

    @Option(
        help: ArgumentHelp(
            "Number of seeds that run in parallel. Default: the number of cores. It doesn't affect the results.",
            valueName: "count"))
    var jobs: Int?

    @Option(
        help: ArgumentHelp(
            """
            Number of threads for a single seed. Default: the number of cores, at most \(mostThreads). It doesn't affect \
            the results. Scenarios with NAT, NAT traversal or disk faults use one thread.
            """, valueName: "count"))
    var threads: Int?

    /// The limit on the default number of threads. One thread handles all network traffic, so more gain little.
    private static let mostThreads = 8

    @Option(
        help: ArgumentHelp("Duration in virtual time, such as 90s. Default: the scenario's.", valueName: "time"),
        transform: DurationArgument.seconds)
    var duration: Double?

    @Option(
        name: .customLong("disk-faults"),
        help: ArgumentHelp(
            """
            Probability that a write fails, on half of the disks. A tenth as many writes crash the node, half of \
            them by power loss.
            """, valueName: "share"))
    var diskFaults: Double?

    @Option(
        help: ArgumentHelp(
            """
            real: the same cryptography as on real sockets. plain: sessions and discovery packets are neither encrypted nor signed, but keep \
            their sizes, which is faster. Blocks and transactions are always signed and checked.
            """, valueName: "mode"))
    var crypto = Crypto.plain

    enum Crypto: String, ExpressibleByArgument, CaseIterable {
        case plain
        case real

        var simulated: Simulation.Crypto {
            switch self {
            case .plain: .plain
            case .real: .real
            }
        }
    }

    @OptionGroup var output: ReportOptions

    @Option(help: ArgumentHelp("Write the report to this file as HTML.", valueName: "file"), completion: .file())
    var html: String?

    @Option(
        help: ArgumentHelp("Find the first difference from the run with this JSON report.", valueName: "file"),
        completion: .file())
    var compare: String?

    @OptionGroup var verdicts: JUnitOption

    @Flag(help: "Run twice with the same seed, and find the first difference.")
    var twice = false

    @OptionGroup(title: "With 'twins' in place of a scenario") var twins: TwinsOptions

    @OptionGroup(title: "With 'crawl' in place of a scenario") var crawl: CrawlOptions

    @Flag(help: "List the available scenarios.")
    var list = false

    @Flag(help: "Show no progress bar.")
    var quiet = false

    func validate() throws {
        guard list || scenario != nil else {
            let remedy = output.jsonFile == nil ? "--list shows all" : "put it before the options"
            throw ValidationError("the name of a scenario is missing; \(remedy)")
        }
        if let consensus { try Program.validate(consensus: consensus) }
        if scenario == TwinsOptions.name { try Program.requireValidatorMessages(consensus) }
        guard consensusProgram == nil || ![TwinsOptions.name, CrawlOptions.name].contains(scenario) else {
            throw ValidationError(
                "--consensus-program needs a scenario; '\(Program.name) fuzz' tests a plugin with twins")
        }
        guard seeds == nil || Self.range(seeds ?? "") != nil else {
            throw ValidationError("--seeds must be FROM..TO, such as 1..20, with a billion seeds at most")
        }
        guard jobs.map({ (1...1024).contains($0) }) ?? true else { throw ValidationError("--jobs must be 1 to 1024") }
        guard threads.map({ (1...64).contains($0) }) ?? true else { throw ValidationError("--threads must be 1 to 64") }
        guard nodes.map({ $0 > 0 }) ?? true else { throw ValidationError("--nodes must be at least 1") }
        guard maxPeers.map({ (1...1000).contains($0) }) ?? true else {
            throw ValidationError("--maxpeers must be 1 to 1000")
        }
        guard diskFaults.map({ (0...1).contains($0) }) ?? true else {
            throw ValidationError("--disk-faults must be 0 to 1")
        }
        guard duration.map({ $0 >= 1 }) ?? true else { throw ValidationError("--duration must be at least 1 second") }
        try refuseIgnoredOptions()
    }

    /// Refuses the options that ask for a run, a comparison or a report which the chosen mode would leave out.
    private func refuseIgnoredOptions() throws(ValidationError) {
        let json = [("--json", output.json)]
        let reports =
            json + [
                ("--json-file", output.jsonFile != nil), ("--junit", verdicts.junit != nil), ("--html", html != nil),
                ("--compare", compare != nil),
            ]
        let runs = [("--seeds", seeds != nil), ("--twice", twice), ("--disk-faults", diskFaults != nil)]
        let modes: [(name: String, isChosen: Bool, ignored: [(String, Bool)])] = [
            ("--list", list, json),
            (TwinsOptions.name, scenario == TwinsOptions.name, reports + runs),
            (CrawlOptions.name, scenario == CrawlOptions.name, reports + runs),
            ("--seeds", seeds != nil, reports + [("--twice", twice)]),
            ("--twice", twice, reports),
            ("--compare", compare != nil, json),
        ]
        for mode in modes where mode.isChosen {
            guard let (option, _) = mode.ignored.first(where: \.1) else { continue }
            throw ValidationError("\(option) doesn't apply to \(mode.name); remove it")
        }
    }

    func run() throws {
        do {
            if list { return try printList() }
            if !quiet { DebugBuild.warnAboutSpeed() }
            if scenario == TwinsOptions.name, let plugin { return try twins.run(plugin, seed: seed, quiet: quiet) }
            if scenario == CrawlOptions.name { return try crawl.run(nodes: nodes, seed: seed, quiet: quiet) }
            if scenario == PublicNetworkSimulation.name { return try PublicNetworkSimulation.run(self) }
            let scenario = try chosen()
            if twice { return try runTwice(scenario) }
            let code = try Self.range(seeds ?? "").map { try run(scenario, $0) } ?? run(scenario, seed)
            if code != 0 { throw ExitCode(code) }
        } catch let error as ScenarioError {
            throw CleanExit.failure("simulate: \(error)")
        }
    }

    static func range(_ text: String) -> ClosedRange<UInt64>? {
        let ends = text.components(separatedBy: "..").map { UInt64($0) }
        guard ends.count == 2, let from = ends[0], let to = ends[1], from <= to else { return nil }
        return to - from < 1_000_000_000 ? from...to : nil
    }

    private func printList() throws {
        try Scenario.list(ScenarioFolder.names() + ScenarioFolder.playbooks)
        print(TwinsOptions.name.padding(to: 22) + TwinsOptions.about)
        print(CrawlOptions.name.padding(to: 22) + CrawlOptions.about)
        print(PublicNetworkSimulation.name.padding(to: 22) + PublicNetworkSimulation.about)
    }

    private var plugin: (any ConsensusPlugin.Type)? {
        Program.plugins.first { $0.title == consensus ?? Clique.title }
    }

    private var external: ExternalConsensus { ExternalConsensus(socket: consensusProgram) }

    private func chosen() throws -> Scenario {
        var chosen = try ScenarioFolder.scenario(scenario ?? "")
        if let nodes {
            guard nodes >= chosen.nodes || !chosen.namesNodes else {
                throw ScenarioError(
                    "--nodes \(nodes): the faults and assertions of \(chosen.name) are for \(chosen.nodes) nodes")
            }
            chosen.nodes = nodes
            chosen.signers = min(chosen.signers, nodes)
        }
        if let maxPeers { chosen.maxPeers = maxPeers }
        let namesPlugin: Bool = chosen.consensusName.map(ExternalConsensus.isRequired) ?? false
        try chosen.chooseConsensus(consensus ?? (namesPlugin ? nil : external.impliedConsensus))
        try external.check(chosen.consensus.title, inVirtualTime: true)
        chosen.prepareForSimulator(external.probing(chosen.consensus))
        if let duration { chosen.seconds = duration }
        if let diskFaults { chosen.addDiskFaults(diskFaults) }
        guard consensusProgram == nil || !chosen.hasDiskFaults else {
            throw ValidationError(
                "--consensus-program can't be simulated with disk faults, because a simulated node doesn't reconnect to its plugin "
                    + "after a failed write; remove them, or use '\(Program.name) cluster run'")
        }
        return chosen
    }

    /// The command that repeats the run.
    private func command(_ seed: UInt64) -> String {
        var words = ["\(Program.name) simulate", scenario ?? "", "--seed \(seed)"]
        if let nodes { words.append("--nodes \(nodes)") }
        if let maxPeers { words.append("--maxpeers \(maxPeers)") }
        if let duration { words.append("--duration \(duration)") }
        if let diskFaults { words.append("--disk-faults \(diskFaults)") }
        if let consensus { words.append("--consensus \(consensus)") }
        if crypto != .plain { words.append("--crypto \(crypto.rawValue)") }
        return words.joined(separator: " ") + external.option
    }

    private func run(_ scenario: Scenario, _ seed: UInt64) throws -> Int32 {
        let run = try ScenarioRun(scenario, seed: seed, crypto: crypto.simulated)
        run.use(threads: threads ?? min(ProcessInfo.processInfo.activeProcessorCount, Self.mostThreads))
        let bar = ProgressLine(showsBar: !quiet)
        let clock = ContinuousClock()
        let begin = clock.now
        let processor = Foundation.clock()
        try run.run { bar.update($0) }
        bar.end()
        let took = begin.duration(to: clock.now) / .seconds(1)
        var report = run.report(realSeconds: took)
        report.processorSeconds = Double(Foundation.clock() - processor) / Double(CLOCKS_PER_SEC)
        try run.runDrainPeriod(adding: &report)
        if output.json {
            printJSON(String(decoding: try report.json(), as: UTF8.self))
        } else {
            print(report.text(command: command(seed)), terminator: "")
        }
        if let path = output.jsonFile { try Self.write(try report.json(), to: path) }
        if let html { try Self.write([UInt8](report.html(command: command(seed)).utf8), to: html) }
        try verdicts.write(report.verdicts, suite: scenario.name, seconds: took)
        if let compare { try self.compare(report, with: compare, scenario) }
        return report.exitCode
    }

    /// Runs many seeds. Prints a line for each, in their order, and a summary.
    private func run(_ scenario: Scenario, _ seeds: ClosedRange<UInt64>) throws -> Int32 {
        let bar = ProgressLine(showsBar: !quiet)
        var summary = SeedSummary()
        let cores = ProcessInfo.processInfo.activeProcessorCount
        try SeedRuns.each(
            Array(seeds), of: scenario, crypto: crypto.simulated, jobs: jobs ?? cores, progress: { bar.update($0) }
        ) { report in
            bar.end()
            summary.add(report)
            // Unbuffered, so that a reader of a log file sees it at once.
            OutputDescriptor.standardOutput.writeLine(SeedSummary.line(report, command: command(report.seed)))
        }
        bar.end()
        print(summary.text)
        return summary.exitCode
    }

    private static func write(_ bytes: [UInt8], to path: String) throws {
        do throws(FileError) {
            try AtomicFile.write(bytes, to: path)
        } catch {
            throw CleanExit.failure("simulate: \(error)")
        }
    }
}

// Comparisons of runs.
extension SimulateCommand {
    private func compare(_ report: Report, with path: String, _ scenario: Scenario) throws {
        let json = try InputFile.textBytes(path, .report)
        guard let other = try? Report(json: json) else {
            throw CleanExit.failure("simulate: \(path) is not a report written by --json")
        }
        guard let events = Divergence.between(other, report) else {
            return print("the runs are identical: all \(report.events) events")
        }
        let (first, last) = (events.lowerBound, events.upperBound - 1)
        print("the first difference is among events \(first) to \(last); in this run they are:")
        let records = try Divergence.record(events, scenario, seed, crypto.simulated)
        for record in records.prefix(20) { print("  " + Self.text(record)) }
        if records.count > 20 { print("  and \(records.count - 20) more") }
        throw ExitCode(1)
    }

    private func runTwice(_ scenario: Scenario) throws {
        var events: UInt64 = 0
        guard
            let (left, right) = try Divergence.ofTwoRuns(
                scenario, seed: seed, crypto: crypto.simulated, counting: &events)
        else {
            print("both runs are identical: all \(events) events")
            throw ExitCode(events > 0 ? 0 : 5)
        }
        print("the first difference:")
        print("  first   " + (left.map(Self.text) ?? "ended"))
        print("  second  " + (right.map(Self.text) ?? "ended"))
        throw ExitCode(1)
    }

    private static func text(_ record: Trace.Record) -> String {
        let kinds = ["", "datagram", "bytes", "connection closed", "connection", "crash", "start"]
        let seconds = Double(record.moment.nanoseconds % 1_000_000_000_000) / 1e9
        return "event \(record.number) at …\(String(format: "%.9f", seconds)) s, node \(record.node): "
            + "\(kinds[Int(record.kind)]), \(record.byteCount) bytes, \(record.hash.hex.prefix(18))"
    }
}
