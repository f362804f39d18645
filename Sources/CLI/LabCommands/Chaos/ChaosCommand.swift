import ArgumentParser
import Foundation
import StarlingCluster
import StarlingCommandSupport
import StarlingEngines
import StarlingFaults
import StarlingLab
import StarlingSansIO
import StarlingVirtualNetwork

package struct ChaosCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "chaos", abstract: "Run chaos tests with random playbooks, and minimize those that fail.",
        discussion: """
            Each seed generates a network, a transaction load and bursts of faults. Most nodes aren't validators; \
            topologies, pool sizes, gas limits and hard forks vary. The load mixes transaction sizes, blobs, long \
            nonce chains and replacements. A burst lasts seconds or minutes, with partitions, degraded links, \
            kills, pauses, clock skew, and full or wiped disks.

            Safety invariants must hold at all times, and the network must recover after each burst. Every accepted \
            transaction must be mined, replaced or dropped for a valid reason, and no honest node may penalize \
            another.

            A failing playbook is rerun with fewer and fewer faults. The smallest one that fails the same check is \
            written to chaos-SEED.json5, for 'simulate' and 'cluster run'. The exit code is then 1.

            With --profile configurations, each seed combines the features of a private network instead: sentries, \
            admission, pruning, slow links, large blocks, validator votes and more. The run also checks newcomers, \
            /health and the log, and reports the pairs of features covered. A failure is written as the playbook \
            with the fewest features. With your own consensus, the run names the features that don't apply.
            """)

    enum Profile: String, CaseIterable, ExpressibleByArgument {
        case faults, configurations
    }

    @Option(help: ArgumentHelp("What the seeds vary.", valueName: "name"))
    var profile: Profile = .faults

    @Option(
        help: ArgumentHelp(
            "With --profile configurations: comma-separated features to use instead of random ones, such as qbft,sentries,votes.",
            valueName: "name,…"))
    var features: String?

    @Flag(help: "With --profile configurations: print the logs of the simulated nodes.")
    var logs: Bool = false

    @Option(help: ArgumentHelp("Seeds, such as 7 or 1..200.", valueName: "from..to"))
    var seeds = "1..20"

    @Flag(help: "Run on real processes in real time, not in the simulator.")
    var processes = false

    @Option(
        help: ArgumentHelp(
            "Time to fill with bursts of faults, up to 24h. Each playbook has at least one burst, and adds time to recover.",
            valueName: "time"))
    var duration = "\(ChaosPlaybook.minSeconds)s"

    @Option(
        help: ArgumentHelp("Consensus. Default: alternate between clique and qbft.", valueName: "name"),
        completion: .list(Program.pluginNames))
    var consensus: String?

    @Option(help: ExternalConsensus.help, completion: .file())
    var consensusProgram: String?

    @Option(help: ArgumentHelp("Number of nodes. Default: 5 to 13, or 5 to 6 with pos.", valueName: "count"))
    var nodes: Int?

    @Option(
        help: ArgumentHelp("Topology: \(NetworkShape.forms). Default: a random one for each seed.", valueName: "name"))
    var topology: String?

    @Option(
        help: ArgumentHelp(
            "Number of playbooks that run in parallel. Default: one per core, or with --processes four per core (profile faults) or two per core.",
            valueName: "count"))
    var jobs: Int?

    @Flag(inversion: .prefixedNo, help: "Minimize a failure by removing the faults or features that it doesn't need.")
    var shrink = true

    @Flag(help: "Print the playbook of the first seed, or the features of each seed, and run nothing.")
    var show = false

    @Flag(
        help:
            "Write the playbook of each seed to chaos-SEED.json5, and run nothing. Run it with the same --seed; for 'cluster run', save it with --processes."
    )
    var save: Bool = false

    private var range: ClosedRange<UInt64>? { UInt64(seeds).map { $0...$0 } ?? SimulateCommand.range(seeds) }
    private var seconds: Int { Int(Duration(goText: DurationArgument.withUnit(duration))?.inSeconds ?? 0) }

    func validate() throws {
        guard let range else {
            throw ValidationError("--seeds must be a number or FROM..TO, such as 1..20, with a billion seeds at most")
        }
        guard seconds >= ChaosPlaybook.minSeconds else {
            throw ValidationError("--duration must be \(ChaosPlaybook.minSeconds)s to 24h")
        }
        guard (4...200).contains(nodes ?? 4) else { throw ValidationError("--nodes must be 4 to 200") }
        guard (1...64).contains(jobs ?? 1) else { throw ValidationError("--jobs must be 1 to 64") }
        if let consensus { try Program.validate(consensus: consensus) }
        try validateProfile()
        guard let topology else { return }
        guard NetworkShape(topology) != nil else { throw ValidationError("--topology must be \(NetworkShape.forms)") }
        do { _ = try playbook(range.lowerBound, .third).scenario() } catch {
            throw ValidationError("--topology: \(error)")
        }
    }

    private func validateProfile() throws {
        guard profile == .configurations else {
            guard features == nil, !logs else {
                throw ValidationError("--features and --logs need --profile configurations")
            }
            return
        }
        guard nodes == nil, topology == nil, seconds == ChaosPlaybook.minSeconds else {
            throw ValidationError(
                "--nodes, --topology and --duration don't apply to --profile configurations; use --features")
        }
        if let consensus, [ProofOfStake.title, ProofOfWork.title].contains(consensus) {
            throw ValidationError(
                "--profile configurations needs a consensus with a quorum; use --profile faults for \(consensus)")
        }
        guard !logs || !processes else {
            throw ValidationError("--logs is for the simulator; processes write log files")
        }
        do throws(Misstatement) { _ = try combination(1, .third) } catch {
            throw ValidationError("--features: \(error)")
        }
    }

    private func combination(_ seed: UInt64, _ faultBound: FaultBound) throws(Misstatement) -> Combination {
        var combination: Combination =
            if let features {
                try Combination(seed: seed, features: features, driver: driver, consensus: plugin)
            } else {
                Combination(seed: seed, driver: driver, consensus: plugin)
            }
        combination.faultBound = faultBound
        return combination
    }

    private var driver: Driver { processes ? .processes : .simulator }

    /// The consensus that the options select; nil if they leave it to the seed.
    private var plugin: (any ConsensusPlugin.Type)? {
        Program.plugins.first { $0.title == consensus ?? external.impliedConsensus }
    }

    private var external: ExternalConsensus { ExternalConsensus(socket: consensusProgram) }

    /// The consensus implementations that the seeds alternate between.
    private var consensusNames: [String] {
        (consensus ?? external.impliedConsensus).map { [$0] } ?? [Clique.title, QBFT.title]
    }

    private func playbook(_ seed: UInt64, _ faultBound: FaultBound) -> ChaosPlaybook {
        var playbook: ChaosPlaybook = ChaosPlaybook(
            seed: seed, consensus: consensusNames, nodes: nodes, topology: topology.flatMap(NetworkShape.init),
            seconds: seconds, bound: faultBound)
        // A failed write disconnects a plugin, and only a real node reconnects to it.
        if consensusProgram != nil, !processes { playbook.removeDiskFaults() }
        return playbook
    }

    func run() async throws {
        guard let range else { return }
        let external = external.probing(plugin)
        let bound = external.declaredBound ?? plugin?.faultBound ?? .third
        // `validate` has checked the features.
        let combinations = range.lazy.compactMap { try? combination($0, bound) }
        if save {
            for seed in range {
                print(
                    try profile == .faults
                        ? ChaosCampaign.save(playbook(seed, bound)) : ChaosCampaign.save(combination(seed, bound)))
            }
            return
        }
        if show, profile == .configurations {
            for one in combinations { print("seed \(one.seed): \(one)") }
            return
        }
        guard !show else { return print(playbook(range.lowerBound, bound).text, terminator: "") }
        for name in consensusNames { try external.check(name, inVirtualTime: !processes) }
        var cluster: ClusterOptions? = processes ? try ClusterCommand.parse([]).clusterOptions() : nil
        if let consensusProgram { cluster?.nodeOptions += ["--consensus-program", consensusProgram] }
        cluster?.faultBound = external.declaredBound
        if processes {
            PublicAddresses.enter()
            if !PublicAddresses.areAvailable {
                warn("the nodes use loopback addresses instead of public ones, \(PublicAddresses.requirement)")
            }
        }
        DebugBuild.warnAboutSpeed()
        let cores = ProcessInfo.processInfo.activeProcessorCount
        let campaign = ChaosCampaign(
            cluster: cluster, external: external, shrinks: shrink, printsLogs: logs, count: range.count)
        if profile == .configurations {
            throw await run(campaign, combinations, jobs: logs ? 1 : jobs ?? (processes ? 2 * cores : cores))
        }
        let playbooks = range.lazy.map { playbook($0, bound) }
        throw await campaign.run(playbooks, jobs: jobs ?? cores * (processes ? 4 : 1), noun: "playbooks") {
            playbook, outcome, least in
            guard let least else { return [] }
            return ["seed \(playbook.seed) fails with \(least.parts.count) of its \(playbook.parts.count) faults"]
                + least.parts.prefix(10) + outcome.broken.prefix(5).map { "\($0.name): \($0.found)" } + outcome.notes
        }
    }

    private func run(_ campaign: ChaosCampaign, _ combinations: some Sequence<Combination>, jobs: Int) async -> ExitCode
    {
        let available = ChaosFeature.available(on: driver)
        for feature in available where ![.clique, .qbft].contains(feature) {
            guard let plugin, let obstacle = feature.obstacle(with: plugin) else { continue }
            campaign.say("\(feature.rawValue) doesn't apply to \(plugin.title): \(obstacle)")
        }
        var coverage = PairCoverage(of: available.filter { plugin.flatMap($0.obstacle) == nil })
        let placed = combinations.lazy.map { combination in
            var combination = combination
            combination.hasPublicAddresses = !processes || PublicAddresses.areAvailable
            return combination
        }
        let code = await campaign.run(placed, jobs: jobs, noun: "configurations") { combination, outcome, least in
            coverage.add(combination.features)
            // What hasn't run only follows from a failure.
            let failed = outcome.broken.filter { $0.outcome == outcome.broken.first?.outcome }
            return ["seed \(combination.seed) \(least == nil ? "passes" : "fails"): \(combination)"]
                + failed.prefix(5).map { "\($0.name): \($0.found)" } + outcome.notes
                + (shrink ? least.map { ["minimized to the features: \($0)"] } ?? [] : [])
        }
        campaign.say(coverage.summary)
        return code
    }
}
