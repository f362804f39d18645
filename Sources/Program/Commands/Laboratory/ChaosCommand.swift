import ArgumentParser
import Cluster
import Consensus
import Foundation
import SansIO
import Scenarios

struct ChaosCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "chaos", abstract: "Run random playbooks, and shrink those that fail.",
        discussion: """
            Each seed gives a network, a load and storms of faults. Most nodes aren't validators; topologies, pool sizes, \
            gas limits and hard forks vary. The load mixes transaction sizes, blobs, long nonce chains and replacements. \
            Storms last seconds or minutes, with partitions, bad links, kills, pauses, clock skew, and full or lost disks.

            Safety must hold all the time, and the network must recover after each storm. Every accepted transaction must \
            be mined, replaced or dropped for a true reason, and no honest node may record an offence against another.

            A playbook that fails is run again with fewer and fewer faults. The smallest that fails the same checker is written to \
            chaos-SEED.json5, for 'simulate' and 'cluster run'. The exit code is then 1.
            """)

    @Option(help: ArgumentHelp("Seeds, such as 7 or 1..200.", valueName: "from..to"))
    var seeds = "1..20"

    @Flag(help: "Run on real processes in real time, not in the simulator.")
    var processes = false

    @Option(
        name: .customLong("for"),
        help: ArgumentHelp("Time to fill with storms, up to 24h. There is at least one.", valueName: "time"))
    var duration = "\(ChaosPlaybook.minSeconds)s"

    @Option(
        help: ArgumentHelp("Consensus. Default: clique and qbft by turns.", valueName: "name"),
        completion: .list(StarlingProgram.pluginNames))
    var consensus: String?

    @Option(help: ExternalConsensus.help, completion: .file())
    var consensusProgram: String?

    @Option(help: ArgumentHelp("Number of nodes. Default: 5 to 13.", valueName: "count"))
    var nodes: Int?

    @Option(
        help: ArgumentHelp(
            "Number of playbooks at a time. Default: one for each core, or four with --processes.", valueName: "count"))
    var jobs: Int?

    @Flag(inversion: .prefixedNo, help: "Leave out the faults that a failure doesn't need.")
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
        ChaosPlaybook(seed: seed, consensus: consensusNames, nodes: nodes, seconds: seconds)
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
        let campaign = ChaosCampaign(cluster: cluster, external: external, shrinks: shrink, count: range.count)
        let cores = ProcessInfo.processInfo.activeProcessorCount
        throw await campaign.run(range.lazy.map(playbook), jobs: jobs ?? cores * (processes ? 4 : 1))
    }
}
