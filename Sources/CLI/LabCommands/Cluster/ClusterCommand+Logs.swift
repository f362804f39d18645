import ArgumentParser
import StarlingCluster
import StarlingCommandSupport
import StarlingFaults
import StarlingFiles
import StarlingNodeCommands

extension ClusterCommand {
    struct Logs: AsyncParsableCommand {
        static let configuration: CommandConfiguration = CommandConfiguration(
            abstract: "Print the logs of a cluster's nodes, merged by time.",
            discussion: "With --cluster, this also works for a cluster that has stopped.")

        @Argument(help: ArgumentHelp("\(Nodes.forms) Default: all.", valueName: "nodes"), completion: Completions.nodes)
        var nodes: [String] = []

        @Flag(name: .shortAndLong, help: "Keep printing new lines until Ctrl-C, or until the cluster stops.")
        var follow: Bool = false

        @OptionGroup var target: Target
        @ParentCommand var parent: ClusterCommand

        func run() async throws {
            let (directory, roster, client): (String, Roster, ControlClient?) = try locate()
            let names: [String]
            do throws(Misstatement) {
                names = try roster.select(nodes.isEmpty ? "all" : nodes.joined(separator: ",")).sorted()
                    .map { roster.names[$0] }
            } catch {
                throw CleanExit.failure("cluster: \(error)")
            }
            var logs: MergedLogs = MergedLogs(of: names, in: directory)
            guard !logs.isEmpty else {
                throw CleanExit.failure("cluster: \(directory) has no log of \(names.joined(separator: ", "))")
            }
            while follow, (try? client?.ask(ControlRequest(.status))) != nil {
                logs.read(isFinal: false) { OutputDescriptor.standardOutput.writeLine($0) }
                try await Task.sleep(for: .milliseconds(300))
            }
            logs.read(isFinal: true) { OutputDescriptor.standardOutput.writeLine($0) }
        }

        /// Finds the cluster's directory and node names. The client is nil if the cluster has stopped.
        private func locate() throws -> (directory: String, roster: Roster, client: ControlClient?) {
            let given: String? = (target.cluster ?? parent.datadir).map { UserPath.expandingTilde($0) }
            do throws(ClusterError) {
                let client: ControlClient = try ControlClient(folder: given)
                let status: ControlReply = try client.ask(ControlRequest(.status))
                return (status.folder, status.names, client)
            } catch {
                guard let given, let stored = StoredCluster(in: given) else {
                    throw CleanExit.failure("cluster: \(error)")
                }
                return (given, Roster(nodes: stored.slotCount, signers: stored.signers ?? stored.nodes), nil)
            }
        }
    }
}
