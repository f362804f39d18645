import ArgumentParser
import Foundation
import StarlingCluster
import StarlingCommandSupport
import StarlingNodeCommands
import StarlingRuntime
import StarlingSansIO

package struct LoadCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "load", abstract: "Send transactions at a constant rate, and report inclusion and latency.",
        discussion: """
            The senders are the ten test accounts, unless --key sets others. Each sender uses one node. A \
            transaction is lost if a node acknowledged it, but it isn't mined by the end of --wait.

            Exit codes: 0 if all were mined, 1 if any was lost or failed in the EVM, none was acknowledged, or the \
            chain is still forked at the end, 2 if the nodes accepted only some, 130 after Ctrl-C.
            """)

    @Option(help: ArgumentHelp("Transactions per second.", valueName: "rate"))
    var tps = 100.0

    @Option(
        help: ArgumentHelp(
            "Comma-separated kinds: transfer, contract, token (ERC-20 transfers to new holders), blob. "
                + "Weights are written as transfer=9,contract=1.",
            valueName: "kinds"))
    var mix = "transfer"

    @Option(help: ArgumentHelp("How long to send, such as 90s, 5m or 1h.", valueName: "time"))
    var duration = "10s"

    @Option(
        help: ArgumentHelp("Maximum time to wait afterwards for transactions that aren't mined yet.", valueName: "time")
    )
    var wait = "30s"

    @Option(help: ArgumentHelp("Calldata size of each transaction.", valueName: "bytes"))
    var data = 0

    @Option(
        help: ArgumentHelp(
            "Comma-separated JSON-RPC URLs, data directories or IPC sockets. Can be repeated. Default: the nodes of the running cluster.",
            valueName: "url,…"))
    var rpc: [String] = []

    @OptionGroup var token: TokenOption

    @OptionGroup var target: ClusterCommand.Target

    @Option(
        help: ArgumentHelp("File with the private key of a sender. Can be repeated.", valueName: "file"),
        completion: .file())
    var key: [String] = []

    @Option(name: .customLong("max-fee"), help: ArgumentHelp("Maximum fee per gas.", valueName: "gwei"))
    var maxFee = LoadPlan.defaultMaxFeeGwei

    @Flag(help: "Print the report as JSON.")
    var json = false

    func validate() throws {
        guard rpc.isEmpty || target.cluster == nil else { throw ValidationError("use either --rpc or --cluster") }
    }

    func run() async throws {
        let report: LoadReport
        do {
            report = try await Self.run(try plan)
        } catch let error as ClusterError {
            throw CleanExit.failure("load: \(error)")
        }
        if json {
            let encoder = JSONEncoder()
            encoder.outputFormatting = [.prettyPrinted, .sortedKeys]
            printJSON(String(decoding: try encoder.encode(report), as: UTF8.self))
        } else {
            for (name, text) in Self.rows(report) { print(name.padding(to: 14) + text) }
        }
        throw Self.status(report)
    }

    private var plan: LoadPlan {
        get throws {
            var plan = LoadPlan(
                nodes: [], rate: tps, mix: try LoadMix(mix), dataBytes: data,
                duration: try Self.time(duration, "--duration"),
                wait: try Self.time(wait, "--wait"))
            if !key.isEmpty { plan.keys = try key.map(KeyFile.read) }
            plan.maxFeeGwei = maxFee
            plan.nodes = try addresses.map(RPCEndpoint.url)
            plan.token = try token.read()
            return plan
        }
    }

    private var addresses: [String] {
        get throws(ClusterError) {
            guard rpc.isEmpty else { return rpc.flatMap(HTTPOptions.list) }
            let nodes = try ControlClient(folder: target.cluster).ask(ControlRequest(.status)).nodes.filter {
                $0.pid != nil
            }
            guard !nodes.isEmpty else {
                throw .control("no node of the cluster is running; use '\(Program.name) cluster start'")
            }
            return nodes.map(\.rpc)
        }
    }

    private static func time(_ text: String, _ option: String) throws -> Duration {
        guard let time = Duration(goText: text) ?? Duration(goText: text + "s") else {
            throw ValidationError("\(option) \(text): use a duration such as 90s, 5m or 1h, up to 24h")
        }
        return time
    }

    private static func run(_ plan: LoadPlan) async throws -> LoadReport {
        DebugBuild.warnAboutSpeed()
        let signals = SignalTrap()
        let (updates, continuation) = AsyncStream.makeStream(
            of: LoadProgress.self, bufferingPolicy: .bufferingNewest(1))
        let load = Task {
            defer { continuation.finish() }
            return try await plan.run { continuation.yield($0) }
        }
        Task {
            await signals.wait()
            load.cancel()
        }
        let line = ProgressLine()
        var recent = [(seconds: 0.0, count: 0)]
        for await now in updates {
            let rate = Double(now.acknowledged - recent[0].count) / max(0.001, now.seconds - recent[0].seconds)
            recent = recent.suffix(3) + [(now.seconds, now.acknowledged)]
            line.show(
                "\(Int(now.seconds)) s: "
                    + (.seconds(now.seconds) > plan.duration ? "waiting" : "\(Int(rate.rounded()))/s")
                    + ", \(now.sent) sent, \(now.acknowledged) acknowledged, \(now.refused) refused, \(now.included) included"
            )
        }
        line.end()
        signals.requestShutdown()
        return try await load.value
    }

    static func status(_ report: LoadReport) -> ExitCode {
        if report.interrupted { return ExitCode.interrupted }
        if report.lost > 0 || report.failed > 0 || report.acknowledged == 0 || report.forked { return .failure }
        return report.included - report.unchecked < report.planned ? .partial : .success
    }

    private static func rows(_ report: LoadReport) -> [(String, String)] {
        var rows = [("sent", "\(report.sent) of \(report.planned)"), ("acknowledged", "\(report.acknowledged)")]
        rows += report.refused.sorted { $0.key < $1.key }.map { ("refused", "\($1): \($0)") }
        if report.unanswered > 0 { rows.append(("unanswered", "\(report.unanswered)")) }
        rows.append(("included", "\(report.included)" + (report.height.map { ", up to block \($0)" } ?? "")))
        if report.failed > 0 { rows.append(("failed", "\(report.failed) of them reverted or ran out of gas")) }
        if report.unchecked > 0 {
            rows.append(("unchecked", "\(report.unchecked) of them have no receipt; try a longer --wait"))
        }
        if let times = report.inclusion {
            let format = "p50 %.2f s, p95 %.2f s, p99 %.2f s, max %.2f s"
            rows.append(("inclusion", String(format: format, times.p50, times.p95, times.p99, times.max)))
        }
        guard !report.interrupted else { return rows + [("interrupted", "\(report.lost) not mined yet")] }
        rows.append(("lost", "\(report.lost)" + (report.lostHashes.first.map { ", the first is \($0)" } ?? "")))
        if report.waiting > 0 {
            rows.append(
                ("", "\(report.waiting) of them are still in the pool" + (report.agreed ? "; try a longer --wait" : ""))
            )
        }
        if report.forked {
            rows.append(("forked", "the nodes ended on different chains; the figures are for the majority's"))
        } else if !report.agreed {
            rows.append(("", "a node was still behind, or none responded at the end"))
        }
        return rows
    }
}
