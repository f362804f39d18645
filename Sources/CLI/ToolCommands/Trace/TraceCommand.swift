package import ArgumentParser
import Foundation
import StarlingCluster
import StarlingCommandSupport
import StarlingFiles
import StarlingJSONRPC
import StarlingPrimitives
import StarlingRuntime

package struct TraceCommand: AsyncParsableCommand {
    package static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "trace", abstract: "Show the messages that running nodes exchange with their peers.",
        discussion: """
            Each line has the time (UTC), the node, the direction (> sent, < received), the peer, the capability, the \
            message, its uncompressed size and a summary. Repeat a filter to allow several values.

            Without --rpc, the command traces all nodes of the running cluster, or else the node at \
            \(RPCEndpoint.defaultURL). Over HTTP, the node's --http.api must include admin.

            A node never waits for the trace. If the output is read too slowly, messages are dropped and counted.
            """)

    @Option(
        help: ArgumentHelp(
            "JSON-RPC URL, data directory or IPC socket of a node. Repeat it for several.", valueName: "url"))
    var rpc: [String] = []
    @OptionGroup var token: TokenOption
    @Option(
        help: ArgumentHelp(
            "Data directory of the cluster. Needed if several are running, or by a script in an unrelated directory.",
            valueName: "directory"),
        completion: .directory)
    var cluster: String?
    @Option(help: ArgumentHelp("Trace only this node of the cluster, such as node2.", valueName: "name"))
    var node: [String] = []
    @Option(
        help: ArgumentHelp("Only this peer: the start of its node ID, or its name in the cluster.", valueName: "id"))
    var peer: [String] = []
    @Option(help: ArgumentHelp("Only this capability, such as eth or eth/69.", valueName: "name"))
    var capability: [String] = []
    @Option(help: ArgumentHelp("Only this message, such as Transactions.", valueName: "name"))
    var message: [String] = []
    @Option(
        help: ArgumentHelp(
            "Follow a transaction or block hop by hop: a hash, a block number, or 'transaction' or 'block' for the next one.",
            valueName: "subject"))
    var follow: String?
    @Option(help: "Stop after this many messages.") var count: Int?
    @Option(
        name: .customLong("duration"), help: ArgumentHelp("Stop after this time, such as 10s.", valueName: "time"),
        transform: DurationArgument.seconds)
    var seconds: Double?
    @Flag(help: "Print one JSON object per line, for scripts.") var json: Bool = false

    package init() {}

    package func validate() throws {
        guard rpc.isEmpty || cluster == nil && node.isEmpty else {
            throw ValidationError("--cluster and --node select nodes of a cluster; remove them, or remove --rpc")
        }
        guard count ?? 1 > 0, seconds ?? 1 > 0 else { throw ValidationError("--count and --duration must be positive") }
        if let follow, !["transaction", "block"].contains(follow), UInt64(follow) == nil, Hash32(hex: follow) == nil {
            throw ValidationError("--follow takes a hash of 64 hex digits, a block number, 'transaction' or 'block'")
        }
    }

    package func run() async throws {
        signal(SIGPIPE, SIG_IGN)
        let signals: SignalTrap = SignalTrap()
        var names: [String: String] = [:]
        let nodes: [(name: String?, client: RPCClient)] = try findNodes(names: &names)
        let peers: [String] = peer.map { peer in names.first { [peer, "node" + peer].contains($0.value) }?.key ?? peer }
        let filter: JSON = [
            "peers": .array(peers.map(JSON.string)), "capabilities": .array(capability.map(JSON.string)),
            "messages": .array(message.map(JSON.string)),
        ]
        let sources: [TraceSource] = try await TraceSource.start(nodes, filter: filter)
        let subject: String? = try await subject(among: sources)
        var printer: TracePrinter = TracePrinter(
            names: names, showsNodes: nodes.count > 1, follow: subject, isJSON: json)
        note(
            "tracing \(counted(sources.count { $0.trace != nil }, "node"))"
                + (subject.map { ", waiting for \(TracePrinter.describe($0))" } ?? "") + "; Ctrl-C stops")
        let merger: TraceMerger = TraceMerger()
        let start: ContinuousClock.Instant = .now
        func show(_ lines: [TraceLine]) {
            for line in lines where printer.count < count ?? .max {
                if let text = printer.text(for: line, width: Console.size?.width) { Console.write(text + "\n") }
            }
        }
        await withTaskGroup(of: Void.self) { group in
            for source in sources { group.addTask { await source.read(following: subject, into: merger) } }
            while !signals.wasCaught, !Console.isGone, printer.count < count ?? .max,
                seconds.map({ .now - start < .seconds($0) }) ?? true
            {
                try? await Task.sleep(for: .milliseconds(50))
                show(merger.takeSettled(now: .now))
            }
            group.cancelAll()
        }
        show(merger.takeAll())
        if !json { Console.write(printer.route) }
        note(counted(printer.count, "message") + (printer.lost > 0 ? ", \(printer.lost) lost" : ""))
    }

    /// - Parameter names: receives the name of each node of the cluster, by node ID.
    private func findNodes(names: inout [String: String]) throws -> [(name: String?, client: RPCClient)] {
        var urls: [String] = rpc
        if urls.isEmpty, cluster == nil, node.isEmpty, !ControlClient.hasClusters { urls = [RPCEndpoint.defaultURL] }
        guard urls.isEmpty else {
            return try urls.map { (nil, try RPCClient(url: RPCEndpoint.url($0), token: token.read())) }
        }
        let members: [ControlReply.Node]
        do {
            members = try ControlClient(folder: cluster).ask(ControlRequest(.status)).nodes.filter { !$0.isRemoved }
        } catch {
            throw CleanExit.failure("starling: \(error)")
        }
        for member in members { if let id = member.id { names[id] = member.name } }
        let wanted: [String] = node.map { Int($0) == nil ? $0 : "node" + $0 }
        for name in wanted where !members.contains(where: { $0.name == name }) {
            throw CleanExit.failure(
                "starling: the cluster has no \(name); use one of \(members.map(\.name).joined(separator: ", "))")
        }
        return members.filter { wanted.isEmpty || wanted.contains($0.name) }.compactMap { member in
            member.client.map { (member.name, $0) }
        }
    }

    /// The `follow` parameter of `admin_readTrace`.
    private func subject(among sources: [TraceSource]) async throws -> String? {
        guard follow == "block" else { return follow.map { Hash32(hex: $0)?.description ?? $0 } }
        var heads: [UInt64] = []
        for source in sources where source.trace != nil {
            let number: String? = try? await source.client.call("eth_blockNumber").json.string
            if let head = number.flatMap({ UInt64($0.dropFirst(2), radix: 16) }) { heads.append(head) }
        }
        guard let head = heads.max() else {
            throw CleanExit.failure("starling: --follow block needs eth in the node's --http.api; or pass a number")
        }
        return String(head &+ 1)
    }

    private func note(_ text: String) { OutputDescriptor.standardError.writeLine(text) }
}
