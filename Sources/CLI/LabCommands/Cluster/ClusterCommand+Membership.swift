import ArgumentParser
import Foundation
import StarlingCluster
import StarlingCommandSupport
import StarlingFiles
import StarlingNodeCommands
import StarlingRuntime

// Subcommands that change the nodes of a running cluster. The parent parses --executable, --timeout and the options after --.
extension ClusterCommand {
    private static let inheritedHelp: String = """
        --executable FILE runs a node on another binary, and options after -- are passed to it. The cluster stores both. \
        --timeout SECONDS limits each wait, by default to 120 s, or four blocks per node if that is more. A node that fails is rolled back.
        """

    struct Add: AsyncParsableCommand {
        enum Mode: String, CaseIterable, ExpressibleByArgument {
            case full, snap
        }

        static let configuration: CommandConfiguration = .init(
            abstract: "Add a node to a running cluster, and wait until it has caught up.",
            discussion: "The node inherits the binary and the options that all other nodes share. " + inheritedHelp)

        @Flag(help: "Make it a validator. With Clique and QBFT, the other validators vote it in.")
        var validator: Bool = false

        @Flag(help: "Keep the state of every block.")
        var archive: Bool = false

        @Flag(help: "Keep the bodies and receipts of only the last \(HistoryOptions.minBlocks) blocks.")
        var pruned: Bool = false

        @Option(
            help: ArgumentHelp(
                "Sync mode. snap may execute a chain of up to 128 blocks. Default: that of the other nodes.",
                valueName: "mode"))
        var sync: Mode?

        @OptionGroup var target: Target
        @ParentCommand var parent: ClusterCommand

        func validate() throws {
            guard !archive || !pruned && sync != .snap else {
                throw ValidationError("--archive executes and keeps every block; remove --pruned and --sync snap")
            }
        }

        func run() async throws {
            var settings = try parent.nodeSettings()
            settings.isValidator = validator
            if archive { settings.options += ["--state-history=all", "--sync=full"] }
            if pruned { settings.options.append("--history=\(HistoryOptions.minBlocks)") }
            if let sync { settings.options.append("--sync=\(sync)") }
            try await parent.change(target) { try await $0.add(settings) }
        }
    }

    struct Remove: AsyncParsableCommand {
        static let configuration: CommandConfiguration = .init(
            abstract: "Remove nodes from a running cluster, and delete their databases.",
            discussion:
                "With Clique and QBFT, a validator is voted out first. A removal that would halt the chain, "
                + "or delete its only copy, is refused. --timeout SECONDS limits each wait.")

        @Flag(
            help:
                "Skip the vote, so a validator stays in the set as offline. Also accept the loss of old, finalized or unknown blocks."
        )
        var force: Bool = false

        @OptionGroup var nodes: Nodes
        @ParentCommand var parent: ClusterCommand

        func run() async throws {
            let names = try nodes.resolve(parent)
            try await parent.change(nodes.target) { try await $0.remove(names, skipsVote: force) }
        }
    }

    struct Restart: AsyncParsableCommand {
        static let configuration: CommandConfiguration = .init(
            abstract: "Restart nodes one at a time, each after the previous one takes part again.",
            discussion: inheritedHelp)

        @OptionGroup var nodes: Nodes
        @ParentCommand var parent: ClusterCommand

        func run() async throws {
            let settings = try parent.nodeSettings()
            let names = try nodes.resolve(parent)
            try await parent.change(nodes.target) { try await $0.restart(names, with: settings) }
        }
    }

    private func nodeSettings() throws -> NodeSettings {
        var settings = NodeSettings()
        settings.options = PassedNodeOptions(arguments: nodeOptions).withAbsolutePaths()
        settings.executable = try executable.map { try NodeBinary.checked($0, option: "--executable") }
        return settings
    }

    private func change(_ target: Target, _ body: (MembershipChange) async throws -> Void) async throws {
        let signals = Self.signals
        // A closed output must not end the change halfway.
        signal(SIGPIPE, SIG_IGN)
        do {
            let client = try ControlClient(folder: target.cluster ?? datadir)
            try await body(
                MembershipChange(
                    client, timeout: timeout, isInterrupted: { signals.wasCaught },
                    report: { OutputDescriptor.standardOutput.writeLine($0) }))
        } catch {
            let status = CleanExit.failure("cluster: \(error)")
            throw signals.wasCaught ? ExitCode.interrupted : status
        }
    }
}

extension NodeBinary {
    /// Checks a binary before any node is stopped for it, and returns its absolute path.
    static func checked(_ path: String, option: String) throws -> String {
        let absolute = UserPath(path).absolute
        guard access(absolute, F_OK) == 0 else { throw ValidationError("\(option) \(path) doesn't exist") }
        guard try probe(absolute) else {
            throw ValidationError("\(option) \(path) is not an executable of Starling 0.2.0 or later")
        }
        return absolute
    }

    /// Returns whether a binary can run a node. Throws the exit status after Ctrl-C.
    private static func probe(_ path: String) throws(ExitCode) -> Bool {
        let signals = ClusterCommand.signals
        let result = isSupported(path) { signals.wasCaught }
        guard signals.wasCaught else { return result }
        throw CleanExit.failure(
            "cluster: interrupted while waiting for '\(path) --version'. Nothing was changed.", isInterrupted: true)
    }
}
