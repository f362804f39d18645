import ArgumentParser
import Foundation
import StarlingCluster
import StarlingCommandSupport
import StarlingRuntime

extension ClusterCommand {
    struct BackgroundOptions: ParsableArguments {
        @Flag(
            "background",
            help: "Return once all nodes are up, and leave the cluster running. Stop it with 'cluster down'.")
        var background = false

        /// Set in the background process, which repeats the command with this flag.
        @Flag(help: .private)
        var detached = false

        var isWanted: Bool { background && !detached }

        /// Repeats this command in the background, and returns the exit status.
        func start(_ options: ClusterOptions, _ signals: SignalTrap) throws -> ExitCode {
            guard options.untilBlock == nil, options.untilPeered == nil else {
                throw ValidationError(
                    "--background can't be combined with --until-block or --until-peered")
            }
            var words = CommandLine.arguments
            words.insert("--detached", at: 2)
            do {
                return ExitCode(
                    try Background.start(Bundle.main.executablePath ?? words[0], words) { signals.wasCaught })
            } catch {
                return CleanExit.failure("cluster: \(error)")
            }
        }
    }

    package struct Up: AsyncParsableCommand {
        static let configuration: CommandConfiguration = .init(
            abstract: "Start or resume a cluster, as 'cluster' does without a subcommand.",
            usage: "\(Program.name) cluster up [<options>] [-- <node options> ...]")

        @Flag(name: .shortAndLong, help: "The same as --background.")
        var detach: Bool = false

        /// Unlike `@ParentCommand`, a group adds the options to this command's help and completion.
        @OptionGroup var parent: ClusterCommand

        func run() async throws {
            var command = parent
            if detach { command.background.background = true }
            try await command.run()
        }
    }

    struct Down: ParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Stop a running cluster, like Ctrl-C in its terminal.")

        @OptionGroup var target: Target
        @ParentCommand var parent: ClusterCommand

        func run() throws {
            let folder = try target.ask(ControlRequest(.status), parent).folder
            let line = ProgressLine()
            do {
                try Background.end(try ControlClient(folder: folder)) { line.show("waiting for the nodes to stop") }
            } catch {
                throw CleanExit.failure("cluster: \(error)")
            }
            line.end()
            print("The cluster in \(folder) has stopped.")
        }
    }
}
