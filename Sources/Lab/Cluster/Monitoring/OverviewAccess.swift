import Foundation
import StarlingJSONRPC
import Synchronization

/// Decides whether visitors without the access key may see the dashboard's overview.
///
/// The supervisor collects the overview over IPC, so it is public only if every node serves the same data over HTTP.
/// Options, config files and the environment all affect that, so each process is probed once.
final class OverviewAccess: Sendable {
    private struct Node {
        /// The process that has been probed, or is being probed.
        var pid: Int32?
        var isProbing: Bool = false
        var isResponding: Bool = false
        /// The result of the probe; nil without one.
        var isOpen: Bool?
    }

    private static let calls: [(method: String, parameters: [String])] = [
        ("starling_status", []), ("starling_blockArrivals", ["0x1"]), ("admin_peers", []),
        ("eth_getHeaderByNumber", ["latest"]),
    ]

    private let nodes: Mutex<[String: Node]> = .init([:])

    /// Whether the overview is public; nil while a responding node hasn't been probed.
    var isOpen: Bool? {
        nodes.withLock { nodes in
            if nodes.values.contains(where: { $0.isOpen == false }) { return false }
            return nodes.values.contains { $0.isResponding && $0.isOpen == nil } ? nil : true
        }
    }

    /// Probes the nodes that have started since the last call. A node that is down keeps its result.
    func track(_ rows: [StatusTable.Row], pids: [Int32?]) {
        nodes.withLock { nodes in
            for (row, pid) in zip(rows, pids) {
                var node: Node = nodes[row.name] ?? Node()
                node.isResponding = row.height != nil
                if node.isResponding, let pid, pid != node.pid { node = Node(pid: pid, isResponding: true) }
                if node.isResponding, node.isOpen == nil, !node.isProbing, let url = URL(string: row.url) {
                    node.isProbing = true
                    Task { [name = row.name, pid = node.pid] in
                        record(await Self.probe(RPCClient(url: url)), of: name, pid: pid)
                    }
                }
                nodes[row.name] = row.state == .removed ? nil : node
            }
        }
    }

    private func record(_ isOpen: Bool?, of name: String, pid: Int32?) {
        nodes.withLock { nodes in
            guard nodes[name]?.pid == pid else { return }
            nodes[name]?.isOpen = isOpen
            nodes[name]?.isProbing = false
        }
    }

    /// Returns whether a node serves all calls; nil if it is busy or doesn't respond.
    private static func probe(_ client: RPCClient) async -> Bool? {
        do {
            for call in calls { _ = try await client.call(call.method, call.parameters) }
            return true
        } catch let failure as RPCClient.Failure {
            // Without a code, it is an HTTP error, as for a missing token.
            return [.null, .number("-32601")].contains(failure.code) ? false : nil
        } catch {
            return nil
        }
    }
}
