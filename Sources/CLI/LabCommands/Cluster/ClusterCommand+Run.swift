import ArgumentParser
import Foundation
import StarlingCluster
import StarlingCommandSupport
import StarlingEngines
import StarlingFiles
import StarlingLab
import StarlingRuntime
import StarlingScenarios
import Synchronization

extension ClusterCommand {
    struct Run: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Run a playbook of steps, faults, load and assertions on a new cluster.",
            discussion: """
                '\(Program.name) simulate' runs the same file in virtual time. Cluster options such as \
                --consensus, --seed, --datadir and --with apply.

                Exit codes:
                  0  All checks pass.
                  1  A step or an assertion in the file failed, or the run failed.
                  3  Safety violation: conflicting chains, a penalized honest node, a crash.
                  4  Liveness violation: a stall, a lagging node, a lost transaction.
                  5  Inconclusive: no violation, but a step, fault, fork, limit or check didn't run.
                """)

        @Argument(
            help: "A file, or the name of a playbook. Default: list the playbooks.", completion: Completions.playbooks)
        var playbook: String?

        @Option(
            help: ArgumentHelp(
                "Binary on which the nodes restart after the playbook has killed them.", valueName: "file"),
            completion: .file())
        var upgradeTo: String?

        @OptionGroup var report: JUnitOption
        @ParentCommand var parent: ClusterCommand

        func run() async throws {
            do {
                guard let playbook else { return try Scenario.list(ScenarioFolder.playbooks) }
                var scenario = try ScenarioFolder.scenario(playbook)
                try scenario.chooseConsensus(parent.consensus)
                try parent.requirePlugin(of: scenario.consensus.title)
                try await run(scenario)
            } catch let error where error is ScenarioError || error is ClusterError {
                throw CleanExit.failure("cluster: \(error)")
            }
        }

        private func run(_ scenario: Scenario) async throws {
            let decided: [(String, Any?)] = [
                ("--nodes", parent.nodes), ("--validators", parent.validators), ("--block-time", parent.blockTime),
                ("--maxpeers", parent.maxpeers), ("--regions", parent.laboratory.regions),
                ("--until-block", parent.untilBlock), ("--until-peered", parent.untilPeered),
                ("--background", parent.background.isWanted ? true : nil),
            ]
            if let (option, _) = decided.first(where: { $0.1 != nil }) {
                throw ValidationError(
                    "\(option) can't be used with a playbook, which defines its own network and duration")
            }
            if scenario.needsPublicAddresses { PublicAddresses.enter() }
            if parent.executable == nil { DebugBuild.warnAboutSpeed() }
            let view = PlaybookView(scenario)
            try parent.forwardedNodeOptions.checkSharedPaths(nodes: nil)
            var options = try parent.clusterOptions()
            options.faultBound = try parent.declaredFaultBound(of: scenario.consensus.title)
            options.upgrade = try upgradeTo.map { try NodeBinary.checked($0, option: "--upgrade-to") }
            let run = try PlaybookRun(scenario, options, tell: view.show)
            view.say("\(scenario.name): \(scenario.about)")
            let (signals, began) = (ClusterCommand.signals, Date())
            guard let outcome = try await run.run(stop: { signals.wasCaught }) else {
                view.say("Interrupted; no checks were evaluated.")
                throw ExitCode.interrupted
            }
            view.show(outcome)
            try report.write(outcome.verdicts, suite: scenario.name, seconds: -began.timeIntervalSinceNow)
            throw ExitCode(outcome.verdicts.exitCode)
        }
    }
}

/// Shows a running playbook on the terminal: a line for each event, and a status line with the nodes' heights.
private final class PlaybookView: Sendable {
    private let scenario: Scenario
    private let progress = Mutex(ProgressLine())

    init(_ scenario: Scenario) { self.scenario = scenario }

    func say(_ text: String) {
        progress.withLock {
            $0.end()
            OutputDescriptor.standardOutput.writeLine(text)
        }
    }

    func show(_ news: PlaybookRun.News) {
        func time(_ second: Double) -> String { String(format: "%5.0f s  ", second.rounded(.down)) }
        switch news {
        case .started(let folder, let page):
            say(
                "\(scenario.nodes) nodes for up to \(Int(scenario.seconds)) s in \(folder)\n"
                    // A browser can't reach the dashboard if the cluster runs in its own network namespace.
                    + ((PublicAddresses.areAvailable ? nil : page).map { "Dashboard: \($0)\n" } ?? ""))
        case .event(let text, let second): say(time(second) + text)
        case .survey(let survey, let second):
            let heights = survey.lowest == survey.highest ? "" : "\(survey.lowest) to "
            progress.withLock {
                $0.show(time(second) + "\(survey.readings.count) up, height \(heights)\(survey.highest)")
            }
        }
    }

    func show(_ outcome: PlaybookRun.Outcome) {
        var lines = [""] + outcome.verdicts.map { "  " + $0.line } + [""]
        lines.append("  " + outcome.verdicts.summary + (outcome.keptFolder.map { "; the logs are in \($0)" } ?? ""))
        say(lines.joined(separator: "\n"))
    }
}
