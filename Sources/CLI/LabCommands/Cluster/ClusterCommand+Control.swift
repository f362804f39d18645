import ArgumentParser
import Foundation
import StarlingCluster
import StarlingCommandSupport
import StarlingFaults
import StarlingFiles

// Subcommands that control a running cluster from another terminal.
extension ClusterCommand {
    struct Target: ParsableArguments {
        @Option(
            help: ArgumentHelp(
                "Data directory of the cluster. Needed if several are running, or by a script in an unrelated directory.",
                valueName: "directory"),
            completion: .directory)
        var cluster: String?

        /// Sends a request to the cluster. If that fails, prints the reason and throws the exit status.
        func ask(_ request: ControlRequest, _ parent: ClusterCommand) throws -> ControlReply {
            do throws(ClusterError) {
                return try ControlClient(folder: cluster ?? parent.datadir).ask(request)
            } catch {
                throw CleanExit.failure("cluster: \(error)")
            }
        }
    }

    struct Nodes: ParsableArguments {
        static let forms: String =
            "Nodes: node3 or 3, a range such as 2-5, all, validators, or a region; join them with commas."

        @Argument(help: ArgumentHelp(forms, valueName: "nodes"), completion: Completions.nodes)
        var node: [String]

        @OptionGroup var target: Target

        /// Resolves node selectors. `all` leaves out other clients, whose processes the cluster doesn't control.
        static func names(_ selectors: [String], in roster: Roster) throws(Misstatement) -> [String] {
            let selected: [Int] = try roster.select(selectors.joined(separator: ",")).sorted()
            if selectors != ["all"], let other = selected.first(where: { $0 >= roster.ownCount }) {
                throw Misstatement(
                    "\(roster.names[other]) is another client, whose process the cluster doesn't control; use 'cluster disrupt "
                        + "isolate' to cut it off")
            }
            return selected.filter { $0 < roster.ownCount }.map(Roster.name)
        }

        /// Returns the names of the selected nodes of the running cluster.
        func resolve(_ parent: ClusterCommand) throws -> [String] {
            let roster = try target.ask(ControlRequest(.status), parent).names
            do throws(Misstatement) { return try Self.names(node, in: roster) } catch {
                throw CleanExit.failure("cluster: \(error)")
            }
        }

        /// Sends a command, waits until each node has reached its target state or is dead, and prints the states.
        ///
        /// - Parameters:
        ///   - seconds: the maximum time to wait.
        ///   - states: the states that the command should lead to.
        func perform(
            _ command: ControlRequest.Command, _ parent: ClusterCommand, seconds: Double, until states: Set<NodeState>
        ) async throws {
            let names = try resolve(parent)
            var nodes = try target.ask(ControlRequest(command, nodes: names), parent).nodes.filter {
                names.contains($0.name)
            }
            let limit = Date().addingTimeInterval(seconds)
            while !nodes.allSatisfy({ states.contains($0.state) || $0.state == .dead }), Date() < limit {
                try await Task.sleep(nanoseconds: 200_000_000)
                nodes = try target.ask(ControlRequest(.status), parent).nodes.filter { names.contains($0.name) }
            }
            for node in nodes { print("\(node.name): \(node.state)" + (node.note.map { " (\($0))" } ?? "")) }
            guard nodes.allSatisfy({ states.contains($0.state) }) else { throw ExitCode(1) }
        }
    }

    /// The `--json` and `--json-file` of `status` and `info`. `InheritedOptions` renames the latter, because the parent has an option of that name.
    package struct JSONOutput: ParsableArguments {
        package static let option: String = "json-output"

        @Flag(help: "Print JSON, for scripts.")
        var json: Bool = false

        @Option(name: .customLong(option), help: .private)
        var file: String?

        /// `-` for standard output.
        var path: String? { file ?? (json ? "-" : nil) }

        func write(_ json: String, in datadir: String) throws {
            guard let path, path != "-" else { return printJSON(json) }
            if self.json { printJSON(json) }
            let absolute = UserPath(path).absolute
            guard !["/cluster.json", "/genesis.json"].contains(where: { datadir + $0 == absolute }) else {
                throw ValidationError("--json-file \(path) is one of the cluster's own files; choose another name")
            }
            try AtomicFile.write((json + "\n").utf8, to: absolute, mode: 0o600)
        }
    }

    struct Status: AsyncParsableCommand {
        /// The output of `--json`. Unlike the reply, it lacks the dashboard's key.
        private struct Document: Encodable {
            let datadir: String
            let nodes: [ControlReply.Node]
            let faults: [ControlReply.Fault]
            let stall: ChainStall?
            let fork: ForkTree?
            let finalityStall: String?
        }

        static let configuration = CommandConfiguration(
            abstract: "Show a running cluster's nodes, validators, and any stall or fork.",
            discussion: "--json-file FILE writes the status to a file as JSON.")

        @OptionGroup var target: Target
        @OptionGroup var output: JSONOutput
        @ParentCommand var parent: ClusterCommand

        func run() async throws {
            var reply = try target.ask(ControlRequest(.status), parent)
            let validators = await reply.addValidatorSet()
            let nodes = reply.nodes.filter { !$0.isRemoved }
            if output.path != nil {
                let encoder = JSONEncoder()
                encoder.outputFormatting = [.prettyPrinted, .sortedKeys, .withoutEscapingSlashes]
                let document = Document(
                    datadir: reply.folder, nodes: nodes, faults: reply.faults ?? [], stall: reply.stall,
                    fork: reply.fork, finalityStall: reply.finalityStall)
                return try output.write(String(decoding: try encoder.encode(document), as: UTF8.self), in: reply.folder)
            }
            if let stall = reply.stall { print("\(stall)") }
            if let stall = reply.finalityStall { print(stall) }
            if let fork = reply.fork { print("\(fork)") }
            print(reply.folder)
            for node in nodes { print(Self.line(node)) }
            print(validators)
        }

        private static func line(_ node: ControlReply.Node) -> String {
            let start = node.name.padding(to: 10) + (node.condition ?? node.state.rawValue).padding(to: 11)
            if let note = node.note { return start + note }
            let pid = node.pid.map { "pid \($0)" } ?? "-"
            let height = node.height.map { "height \($0)" } ?? "-"
            let peers = node.peers.map { counted($0, "peer") } ?? "-"
            return start + height.padding(to: 15) + peers.padding(to: 10) + pid.padding(to: 13) + node.rpc
        }
    }

    struct Info: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Print the URLs, enodes, process IDs and test accounts of a running cluster as JSON.",
            discussion: "--json-file FILE writes them to a file.")

        @OptionGroup var output: JSONOutput
        @OptionGroup var target: Target
        @ParentCommand var parent: ClusterCommand

        func run() async throws {
            let reply = try target.ask(ControlRequest(.info), parent)
            try output.write(reply.manifest ?? "", in: reply.folder)
        }
    }

    struct Stop: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "Stop nodes of a running cluster.")

        @OptionGroup var nodes: Nodes
        @ParentCommand var parent: ClusterCommand

        func run() async throws {
            try await nodes.perform(.stop, parent, seconds: 60, until: [.stopped])
        }
    }

    struct Start: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "Start nodes that were stopped or have crashed.")

        @OptionGroup var nodes: Nodes
        @ParentCommand var parent: ClusterCommand

        func run() async throws {
            try await nodes.perform(.start, parent, seconds: 120, until: [.up, .syncing])
        }
    }

    struct Pause: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Suspend nodes (SIGSTOP). They keep their connections, but don't respond.")

        @OptionGroup var nodes: Nodes
        @ParentCommand var parent: ClusterCommand

        func run() async throws { try await nodes.perform(.pause, parent, seconds: 10, until: [.paused]) }
    }

    struct Resume: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "Resume paused nodes.")

        @OptionGroup var nodes: Nodes
        @ParentCommand var parent: ClusterCommand

        func run() async throws {
            try await nodes.perform(.resume, parent, seconds: 30, until: [.up, .syncing, .starting])
        }
    }
}
