import ArgumentParser
import Cluster
import Consensus
import Foundation
import SansIO
import Scenarios

struct ChaosCommand: AsyncParsableCommand {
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
            """)

    @Option(help: ArgumentHelp("Seeds, such as 7 or 1..200.", valueName: "from..to"))
    var seeds = "1..20"

    @Flag(help: "Run on real processes in real time, not in the simulator.")
    var processes = false

    @Option(
        name: .customLong("for"),
        help: ArgumentHelp(
            "Time to fill with bursts of faults, up to 24h. Each playbook has at least one burst, and adds time to recover.",
            valueName: "time"))
    var duration = "\(ChaosPlaybook.minSeconds)s"

    @Option(
        help: ArgumentHelp("Consensus. Default: alternate between clique and qbft.", valueName: "name"),
        completion: .list(StarlingProgram.pluginNames))
    var consensus: String?

    @Option(help: ExternalConsensus.help, completion: .file())
    var consensusProgram: String?

    @Option(help: ArgumentHelp("Number of nodes. Default: 5 to 13.", valueName: "count"))
    var nodes: Int?

    @Option(
        help: ArgumentHelp(
            "Number of playbooks that run in parallel. Default: one per core, or four per core with --processes.",
            valueName: "count"))
    var jobs: Int?

    @Flag(inversion: .prefixedNo, help: "Minimize a failing playbook by removing the faults that it doesn't need.")
    var shrink = true

    @Flag(help: "Print the playbook of the first seed, and run nothing.")
    var show = false

    private var range: ClosedRange<UInt64>? { UInt64(seeds).map { $0...$0 } ?? SimulateCommand.range(seeds) }
    private var seconds: Int { Int(Duration(goText: duration)?.inSeconds ?? 0) }

    func validate() throws {
        guard let range, range.upperBound - range.lowerBound < 1_000_000_000 else {
            throw ValidationError("--seeds must be a number or FROM..TO, such as 1..20, with a billion seeds at most")
        }
        guard seconds >= ChaosPlaybook.minSeconds else {
            throw ValidationError("--for must be \(ChaosPlaybook.minSeconds)s to 24h")
        }
        guard (4...200).contains(nodes ?? 4) else { throw ValidationError("--nodes must be 4 to 200") }
        guard (1...64).contains(jobs ?? 1) else { throw ValidationError("--jobs must be 1 to 64") }
        if let consensus { try StarlingProgram.validate(consensus: consensus) }
    }

    private var external: ExternalConsensus { ExternalConsensus(socket: consensusProgram) }

    /// The consensus implementations that the seeds alternate between.
    private var consensusNames: [String] {
        (consensus ?? external.impliedConsensus).map { [$0] } ?? [Clique.title, QBFT.title]
    }

    private func playbook(_ seed: UInt64) -> ChaosPlaybook {
        var playbook: ChaosPlaybook = ChaosPlaybook(
            seed: seed, consensus: consensusNames, nodes: nodes, seconds: seconds)
        // A failed write disconnects a plugin, and only a real node reconnects to it.
        if consensusProgram != nil, !processes { playbook.removeDiskFaults() }
        return playbook
    }

    func run() async throws {
        guard let range else { return }
        guard !show else { return print(playbook(range.lowerBound).text, terminator: "") }
        for name in consensusNames { try external.check(name, inVirtualTime: !processes) }
        var cluster: ClusterOptions? = processes ? try ClusterCommand.parse([]).clusterOptions() : nil
        if let consensusProgram { cluster?.nodeOptions += ["--consensus-program", consensusProgram] }
        if processes {
            PublicAddresses.enter()
            if !PublicAddresses.areAvailable {
                warn("the nodes use loopback addresses instead of public ones, \(PublicAddresses.requirement)")
            }
        }
        DebugBuild.warnAboutSpeed()
        let campaign = ChaosCampaign(cluster: cluster, external: external, shrinks: shrink, count: range.count)
        let cores = ProcessInfo.processInfo.activeProcessorCount
        throw await campaign.run(range.lazy.map(playbook), jobs: jobs ?? cores * (processes ? 4 : 1))
    }
}
