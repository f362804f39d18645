import ArgumentParser
import Foundation
import StarlingCluster
import StarlingCommandSupport
import StarlingFaults
import StarlingFiles

extension ClusterCommand {
    struct Disrupt: AsyncParsableCommand {
        private static let kinds = FaultOrder.Kind.allCases.map(\.rawValue) + ["clear", "apply"]

        static let configuration = CommandConfiguration(
            abstract: "Inject faults into a running cluster, or list the active ones.",
            discussion: """
                partition 1-3               cut these nodes off from the rest
                partition 1,2 3,4 5         cut these groups off from each other
                isolate 3,4                 cut each node off from all others
                link 3 --loss 5%            degrade all links of a node
                link 1 2 --delay 80ms       degrade the links between two groups
                crash 3 (or kill 3)         SIGKILL, and restart when the fault ends
                pause 3                     SIGSTOP, until the fault ends
                restart 3                   SIGKILL, then restart immediately
                wipe 3                      like crash, but also delete the database
                skew 3 --by -30s            shift a node's clock
                disk 3                      simulate a full disk
                clear [NAME]                end one fault, or all
                apply FILE                  replace all faults with those of a disruptoor file

                Nodes are node3 or 3, 2-5, all, validators, a region of --regions, or another client's name; commas join them. \
                Faults act on TCP and UDP between nodes, not on JSON-RPC.
                """)

        @Argument(help: "Fault or action. Default: list the faults.", completion: .list(kinds))
        var action: String?

        @Argument(help: ArgumentHelp("Groups of nodes.", valueName: "nodes"), completion: Completions.faultTargets)
        var words: [String] = []

        @Option(
            help: ArgumentHelp("Duration, such as 20s. Default: until cleared.", valueName: "time"))
        var duration: String?

        @Option(help: "Name of the fault. It replaces an active fault with the same name.")
        var name: String?

        @Flag(help: "Affect only the traffic that the first group sends.")
        var oneWay = false

        @Option(help: ArgumentHelp("Delay in each direction, such as 80ms.", valueName: "time"))
        var delay: String?

        @Option(help: ArgumentHelp("Maximum deviation from the delay.", valueName: "time"))
        var jitter: String?

        @Option(help: ArgumentHelp("Packet loss, such as 5%.", valueName: "percent"))
        var loss: String?

        @Option(help: ArgumentHelp("Bandwidth per link and direction, such as 1mbit or 500KB/s.", valueName: "rate"))
        var bandwidth: String?

        @Option(
            parsing: .unconditional,
            help: ArgumentHelp("Clock offset; a negative value such as -30s sets the clock back.", valueName: "time"))
        var by: String?

        @Flag(help: "Wipe the last copy of a kept chain without asking.")
        var force: Bool = false

        @OptionGroup var target: Target
        @ParentCommand var parent: ClusterCommand

        func run() async throws {
            var request: ControlRequest = try change().map(ControlRequest.init) ?? ControlRequest(.status)
            if action == FaultOrder.Kind.wipe.rawValue { request.isForced = try confirmLoss(by: request) }
            let reply = try target.ask(request, parent)
            let faults = reply.faults ?? []
            if faults.isEmpty { print("No active faults.") }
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
                [duration, name, delay, jitter, loss, bandwidth, by].allSatisfy({ $0 == nil })
            else {
                throw ValidationError("options and node groups need a fault, as in 'disrupt link node1 --delay 80ms'")
            }
        }

        /// Returns whether the user allows a request to delete the last copy of a kept chain, which the cluster otherwise refuses.
        private func confirmLoss(by request: ControlRequest) throws -> Bool {
            var trial: ControlRequest = request
            trial.command = .status
            guard force || OutputDescriptor.standardError.isScreen,
                let warning = try target.ask(trial, parent).lossWarning
            else { return force }
            try confirm(warning, question: force ? nil : "Wipe the nodes?", otherwise: "cluster: nothing was wiped")
            return true
        }

        private func change() throws -> FaultChange? {
            if let kind = action.flatMap(FaultOrder.Kind.init) {
                var order = FaultOrder(kind, nodes: words, name: name)
                (order.delay, order.jitter, order.loss, order.bandwidth) = (delay, jitter, loss, bandwidth)
                (order.by, order.isOneWay, order.lasts) = (by, oneWay, duration.map(DurationArgument.withUnit))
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
                Start the client with discovery disabled, and with the genesis file and static nodes from this \
                output. The static nodes are proxies, so 'cluster disrupt' can target the client by its name.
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
