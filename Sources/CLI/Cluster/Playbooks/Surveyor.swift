import Consensus
import Foundation
import NodeRPC
import Primitives
package import Scenarios

/// Polls the state of all nodes of a cluster, with JSON-RPC methods that every client has.
package struct Surveyor: Sendable {
    private let clients: [RPCClient]

    package init(_ status: ControlReply) {
        clients = status.nodes.compactMap(\.client)
    }

    /// - Parameter status: determines which nodes are expected to respond.
    package func survey(_ status: ControlReply) async -> Survey {
        let asked = zip(clients.indices, status.nodes).filter { !$1.isAway }.map(\.0)
        var survey = Survey()
        survey.readings = await each(asked) {
            await clients[$0].reading(
                withFinal: status.consensus == ProofOfStake.title || status.nodes[$0].name != GethNode.name)
        }
        survey.hasAbsentNodes = status.nodes.contains { $0.isAway && !$0.isRemoved }
        survey.silent = Set(asked).subtracting(survey.readings.keys)
        let heights = survey.readings.mapValues { survey.heads(upTo: $0.height) }
        for (node, found) in await hashes(at: heights) {
            survey.readings[node]?.hashes = Dictionary(uniqueKeysWithValues: found)
        }
        return survey
    }

    /// Returns each node's block hashes at the given heights, up to the first block that the node doesn't return.
    func hashes(at heights: [Int: [UInt64]]) async -> [Int: [(UInt64, Hash32)]] {
        await each(Array(heights.keys)) { node in
            var found: [(UInt64, Hash32)] = []
            for height in heights[node] ?? [] {
                let block = try? await clients[node].block("0x" + String(height, radix: 16))
                guard let hash = block?["hash"]?.string.flatMap({ Hash32(hex: $0) }) else { break }
                found.append((height, hash))
            }
            return found
        }
    }

    private func each<Value: Sendable>(
        _ nodes: [Int], _ ask: @escaping @Sendable (Int) async -> Value?
    ) async -> [Int: Value] {
        await withTaskGroup(of: (Int, Value?).self) { group in
            for node in nodes { group.addTask { (node, await ask(node)) } }
            var answers: [Int: Value] = [:]
            for await (node, answer) in group { answers[node] = answer }
            return answers
        }
    }
}

extension RPCClient {
    /// Reads the node's head, finalized block, peer count and pool size; nil if it doesn't respond.
    ///
    /// - Parameter withFinal: whether to request the finalized block. Pass false for go-ethereum with Clique, which has
    ///   none, and logs every request for it.
    func reading(withFinal: Bool) async -> Survey.Reading? {
        guard let pool = try? await call("txpool_status").json,
            let peers = try? await quantity(call("net_peerCount").string),
            // A chain without finality returns an error here, which is ignored.
            case let final = try? await withFinal ? quantity(block("finalized")["number"]?.string) : nil,
            let height = try? await quantity(call("eth_blockNumber").string)
        else { return nil }
        let pooled = ["pending", "queued"].compactMap { quantity(pool[$0]?.string) }.reduce(0, &+)
        return Survey.Reading(height: height, final: final, peers: Int(clamping: peers), pool: Int(clamping: pooled))
    }

    fileprivate func block(_ tag: String) async throws -> JSON {
        try await call("eth_getBlockByNumber", [tag], flag: false).json
    }
}
