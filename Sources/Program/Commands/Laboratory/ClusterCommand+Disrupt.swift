import ArgumentParser
import Cluster
import Faults
import Files
import Foundation

extension ClusterCommand {
    struct Disrupt: AsyncParsableCommand {
        private static let kinds = FaultOrder.Kind.allCases.map(\.rawValue) + ["clear", "apply"]

        static let configuration = CommandConfiguration(
            abstract: "Break a running cluster on purpose, or list its faults.",
            discussion: """
                partition 1-3               these nodes don't reach the others
                partition 1,2 3,4 5         these groups don't reach each other
                isolate 3,4                 each of them reaches nobody
                link 3 --loss 5%            all links of a node are bad
                link 1 2 --delay 80ms       the links between two groups are bad
                kill 3, pause 3             SIGKILL or SIGSTOP, until the fault ends
                restart 3                   SIGKILL, and a start at once
                wipe 3                      kill, and remove its database
                skew 3 --by -30s            its clock is off
                disk 3                      its database finds the disk full
                clear [NAME]                end one fault, or all
                apply FILE                  exactly the faults of a file for disruptoor

                Nodes are node3 or 3, 2-5, all, signers, a region of --regions, or another client's name; commas join them. \
                Faults act on TCP and UDP between nodes, not on JSON-RPC.
                """)

        @Argument(help: "What to do. Default: list the faults.", completion: .list(kinds))
        var action: String?

        @Argument(help: ArgumentHelp("Groups of nodes.", valueName: "nodes"))
        var words: [String] = []

        @Option(
            name: .customLong("for"),
            help: ArgumentHelp("Duration, such as 20s. Default: until cleared.", valueName: "time"))
        var lasts: String?

        @Option(help: "Name of the fault. It replaces one that has this name.")
        var name: String?

        @Flag(help: "Only what the first group sends suffers.")
        var oneWay = false

        @Option(help: ArgumentHelp("Delay in each direction, such as 80ms.", valueName: "time"))
        var delay: String?

        @Option(help: ArgumentHelp("Largest deviation from the delay.", valueName: "time"))
        var jitter: String?

        @Option(help: ArgumentHelp("Share of lost packets, such as 5%.", valueName: "percent"))
        var loss: String?

        @Option(help: ArgumentHelp("Of each link and direction, such as 1mbit or 500KB/s.", valueName: "rate"))
        var bandwidth: String?

        @Option(
            parsing: .unconditional, help: ArgumentHelp("How far clocks are ahead; -30s is behind.", valueName: "time"))
        var by: String?

        @OptionGroup var target: Target
        @ParentCommand var parent: ClusterCommand

        func run() async throws {
            let reply = try target.ask(change().map(ControlRequest.init) ?? ControlRequest(.status), parent)
            let faults = reply.faults ?? []
            if faults.isEmpty { print("No fault is in force.") }
            let width = faults.map(\.name.count).max() ?? 0
            for fault in faults {
                print(
                    fault.name.padding(to: width + 2) + fault.text + (fault.secondsLeft.map { " (\($0) s left)" } ?? "")
                )
            }
        }

        func validate() throws {
            guard action.flatMap(FaultOrder.Kind.init) == nil else { return }
            if let action, !Self.kinds.contains(action) {
                throw ValidationError("'\(action)' is unknown; use \(Self.kinds.joined(separator: ", "))")
            }
            guard words.count <= 1, !oneWay,
                [lasts, name, delay, jitter, loss, bandwidth, by].allSatisfy({ $0 == nil })
            else {
                throw ValidationError("options and groups belong to a fault, as in 'disrupt link node1 --delay 80ms'")
            }
        }

        private func change() throws -> FaultChange? {
            if let kind = action.flatMap(FaultOrder.Kind.init) {
                var order = FaultOrder(kind, nodes: words, name: name)
                (order.delay, order.jitter, order.loss, order.bandwidth) = (delay, jitter, loss, bandwidth)
                (order.by, order.isOneWay, order.lasts) = (by, oneWay, lasts)
                return .add(order)
            }
            guard action == "apply" else { return action.map { _ in .clear(words.first) } }
            guard let path = words.first else { throw ValidationError("apply needs a file, or - for standard input") }
            let roster = try target.ask(ControlRequest(.status), parent).names
            do {
                return .replace(try DisruptoorState(InputFile.textBytes(path, .settings), roster).disruptions)
            } catch {
                throw CleanExit.failure("cluster: \(error)")
            }
        }
    }

    struct Join: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "join-info", abstract: "Print what another client needs to join a running cluster, as JSON.",
            discussion: """
                Start the client without discovery, with the genesis file and the static nodes. They lead through proxies, \
                so 'cluster disrupt' can choose the client by its name.
                """)

        @Argument(help: "Name of the client.")
        var name = "guest"

        @OptionGroup var target: Target
        @ParentCommand var parent: ClusterCommand

        func run() async throws {
            let encoder = JSONEncoder()
            encoder.outputFormatting = [.prettyPrinted, .sortedKeys, .withoutEscapingSlashes]
            let info = try target.ask(ControlRequest(.join, nodes: [name]), parent).joinInfo
            printJSON(String(decoding: try encoder.encode(info), as: UTF8.self))
        }
    }
}
