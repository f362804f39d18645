import Foundation
import StarlingEthRuntime
import StarlingFaults
import StarlingFiles
import StarlingJSONRPC
import StarlingLab

/// Acts as the operator of a cluster's nodes: it performs the node actions of steps, with the methods and commands
/// that a person would use.
struct ProcessOperator: Sendable {
    private let nodes: [ClusterLayout.Node]
    private let chain: ChainOperator
    private let control: ControlServer

    init(_ layout: ClusterLayout, _ control: ControlServer) {
        nodes = layout.nodes
        chain = ChainOperator(nodes.map(\.client)) { try await control.reply(to: $0) }
        self.control = control
    }

    func perform(_ action: NodeAction) async throws {
        let node = action.node
        switch action.operation {
        case .configure(let options):
            var request = ControlRequest(.configure, nodes: [nodes[node].name])
            request.settings = try await control.reply(to: ControlRequest(.status)).settings?[node]
            request.settings?.options = options.arguments
            _ = try await control.reply(to: request)
        case .backUp:
            try? FileManager.default.removeItem(atPath: backupPath(of: node))
            try await copyDatabase("backup", of: node)
        case .restore(let source): try await restore(node, from: source)
        case .resumeSigning: try await chain.call(node, "admin_resumeSigning", [true])
        case .vote(let method, let subject, let adds):
            try await chain.call(node, method, [.string("\(subject)"), .bool(adds)])
        case .setPeer(let peer, let adds):
            try await chain.call(node, adds ? "admin_addPeer" : "admin_removePeer", [.string(nodes[peer].reference)])
        case .setBan(let peer, let bans):
            try await chain.call(node, bans ? "admin_banPeer" : "admin_unbanPeer", [.string(nodes[peer].reference)])
        case .submit, .dropOnReorganization, .signTwins, .orphan, .advanceClocks:
            try await chain.perform(action.operation, at: node)
        case .misbehave: throw Misstatement("only simulated nodes can misbehave")
        }
    }

    private func backupPath(of node: Int) -> String { nodes[node].datadir + "-backup" }

    private func restore(_ node: Int, from source: Step.Restoration) async throws {
        let datadir = nodes[node].datadir
        // A late node may have no database yet.
        if FileManager.default.fileExists(atPath: datadir + "/chain") {
            try FileManager.default.removeItem(atPath: datadir + "/chain")
        }
        if source != .empty { try await copyDatabase("restore", of: node) }
        for path in DataDirectory.signedHeights(in: datadir) where source == .backupElsewhere {
            try FileManager.default.removeItem(atPath: path)
        }
    }

    /// Runs `db backup` or `db restore` with the node's binary.
    private func copyDatabase(_ command: String, of node: Int) async throws {
        let datadir = nodes[node].datadir
        let process = try NodeProcess(
            executable: try await control.reply(to: ControlRequest(.status)).nodes[node].executable ?? "",
            arguments: ["db", command, "--datadir", datadir, backupPath(of: node)], log: datadir + "-db.log")
        defer { process.kill() }
        while process.termination == nil { try await Task.sleep(for: .milliseconds(20)) }
        guard process.termination == .exit(0) else { throw Misstatement("db \(command) failed: \(process.lastLine)") }
    }
}
