import ArgumentParser
import Foundation
import StarlingCommandSupport
import StarlingFiles
import StarlingSansIO
import StarlingScenarios

/// `starling simulate public-network`.
enum PublicNetworkSimulation {
    /// The word that selects this mode in place of a scenario name.
    static let name = "public-network"
    static let about = "A new node finds peers among 50000 nodes, and syncs from other clients."

    static func run(_ command: SimulateCommand) throws {
        try refuseUnsupportedOptions(of: command)
        let nodes = command.nodes ?? 50_000
        let valid = PublicNetworkCampaign.nodeCounts
        guard valid.contains(nodes) else {
            throw ValidationError("--nodes must be \(valid.lowerBound) to \(valid.upperBound) for \(name)")
        }
        let results = PublicNetworkCampaign(nodes: nodes, crypto: command.crypto.simulated).run(
            seeds: command.seeds.flatMap(SimulateCommand.range) ?? command.seed...command.seed,
            jobs: command.jobs ?? ProcessInfo.processInfo.activeProcessorCount
        ) { OutputDescriptor.standardOutput.writeLine(line($0)) }
        let packets = results.reduce(0) { $0 + $1.firstMinutePackets } / results.count / 60
        let records = results.reduce(0) { $0 + $1.firstMinuteRecords } / results.count
        print(
            """
            \(results.count { $0.violation == nil }) of \(results.count) seeds pass
            first peer         \(distribution(results.compactMap(\.firstPeer)))
            first useful peer  \(distribution(results.compactMap(\.firstUsefulPeer)))
            head               \(distribution(results.compactMap(\.head)))
            discovery          \(records) records in the first minute, for \(packets) sent packets a second, on average
            """)
        if results.contains(where: { !$0.penalties.isEmpty || !$0.floods.isEmpty }) { throw ExitCode(3) }
        if results.contains(where: { $0.stall != nil }) { throw ExitCode(4) }
    }

    private static func refuseUnsupportedOptions(of command: SimulateCommand) throws {
        let options: KeyValuePairs<String, Any?> = [
            "consensus": command.consensus, "consensus-program": command.consensusProgram,
            "maxpeers": command.maxPeers,
            "threads": command.threads, "duration": command.duration, "disk-faults": command.diskFaults,
            "html": command.html, "compare": command.compare, "junit": command.verdicts.junit,
        ]
        guard
            let option = options.first(where: { $0.value != nil })?.key ?? command.output.givenName
                ?? (command.twice ? "twice" : nil)
        else {
            return
        }
        throw ValidationError(
            "--\(option) doesn't apply to \(name), which takes --seed, --seeds, --jobs, --nodes and --crypto")
    }

    private static func line(_ result: PublicNetworkCampaign.Result) -> String {
        "seed \(result.seed): \(result.violation.map { "FAILED, \($0)" } ?? "ok"); useful peer \(text(result.firstUsefulPeer)), "
            + "head \(text(result.head)), \(result.records) records; peers: \(result.peers.joined(separator: " "))"
    }

    private static func distribution(_ times: [Duration]) -> String {
        let sorted = times.sorted()
        guard !sorted.isEmpty else { return text(nil) }
        return
            "median \(text(sorted[sorted.count / 2])), p95 \(text(sorted[sorted.count * 95 / 100])), max \(text(sorted.last))"
    }

    private static func text(_ time: Duration?) -> String { time.map { "\($0.inSeconds.text(0)) s" } ?? "never" }
}
