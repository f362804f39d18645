import Foundation
import StarlingJSONRPC
import Synchronization

/// Fetches the headers for a `BlockIndex`: usually one request per block for the whole cluster.
final class ForkTracker: Sendable {
    private struct State {
        var index: BlockIndex = BlockIndex()
        /// The last linked head of each node, by name. It is used while the ancestors of a newer head are being
        /// fetched.
        var heads: [String: String] = [:]
        var isTracingExternalNode: Bool = false
    }

    private let state: Mutex<State> = Mutex(State())

    /// The maximum number of header requests per poll. A longer gap takes several polls, so it doesn't delay a node's
    /// status.
    private static let maxRequests: Int = 16
    /// The number of heights that `recentBlocks` covers.
    private static let recentHeights: UInt64 = 64

    /// Requests the unknown ancestors of a node's head from that node.
    func trace(_ head: String, number: UInt64, from client: RPCClient) async {
        for _ in 0..<Self.maxRequests {
            guard let hash = state.withLock({ $0.index.link(head, number: number) }),
                let header = try? await client.call("eth_getHeaderByHash", [hash]).json,
                let height = quantity(header["number"]?.string), height <= number,
                let parent = header["parentHash"]?.string
            else { return }
            state.withLock { $0.index.insert(hash, number: height, parent: parent, at: Date()) }
        }
    }

    /// Fetches the ancestors of an external node's head in the background, because `Observations` doesn't poll it.
    func trace(external row: StatusTable.Row) {
        guard let height = row.height, !row.hash.isEmpty, let url = URL(string: row.url),
            state.withLock({ !$0.index.isLinked(row.hash) && !exchange(&$0.isTracingExternalNode, with: true) })
        else { return }
        Task {
            await trace(row.hash, number: height, from: RPCClient(url: url))
            state.withLock {
                $0.isTracingExternalNode = false
                if $0.index.isLinked(row.hash) { $0.heads[row.name] = row.hash }
            }
        }
    }

    /// The fork between the responding nodes, without branches that were first seen after `settled`.
    func fork(between rows: [StatusTable.Row], settled: Date) -> ForkTree? {
        state.withLock { state in
            // All nodes were wiped or rewound.
            if let top = rows.compactMap(\.height).max(), top < state.index.floor ?? 0 { state.index = BlockIndex() }
            var heads: [BlockIndex.Head] = []
            for row in rows {
                guard let height = row.height, height >= state.index.floor ?? 0,
                    let hash = state.index.isLinked(row.hash) ? row.hash : state.heads[row.name]
                else { continue }
                heads.append(BlockIndex.Head(node: row.name, hash: hash))
            }
            state.heads = Dictionary(heads.map { ($0.node, $0.hash) }) { first, _ in first }
            return state.index.fork(between: heads, settled: settled)
        }
    }

    /// The hashes of the known blocks at the last heights up to `top`, by number.
    func recentBlocks(upTo top: UInt64) -> [UInt64: Set<String>] {
        let heights = (top - min(top, Self.recentHeights))...top
        return state.withLock { state in
            Dictionary(uniqueKeysWithValues: heights.map { ($0, Set(state.index.blocks(at: $0))) })
        }
    }
}
