import Foundation
import StarlingJSONRPC

/// The condition of `--until-block` and `--until-peered`, on which a cluster exits.
struct ClusterGoal {
    let untilBlock: UInt64?
    let untilPeered: Int?
    var hasGeth: Bool = false
    private(set) var hasPeered: Bool = false
    /// The highest head when the nodes had started.
    private(set) var firstHeight: UInt64?

    /// The condition as command-line options; nil if there is none.
    var options: String? {
        let words = [untilBlock.map { "--until-block \($0)" }, untilPeered.map { "--until-peered \($0)" }].compactMap(
            \.self)
        return words.isEmpty ? nil : words.joined(separator: " ")
    }

    /// Whether the condition of the options is met. Throws at the timeout, for instance if the nodes have different
    /// blocks.
    mutating func isMet(
        _ layout: ClusterLayout, _ members: [ClusterMember], _ latest: [Observations.Observation?],
        after elapsed: Double, timeout: Double, _ view: inout StatusView
    ) async throws(ClusterError) -> Bool {
        guard untilBlock != nil || untilPeered != nil else { return false }
        let counting = members.indices.filter { members[$0].counts }
        let peers = counting.map { latest[$0]?.snapshot.peers ?? 0 }
        let heights = counting.map { latest[$0]?.snapshot.number ?? 0 }
        let isComplete = !counting.isEmpty && !members.contains { $0.isComingBack }
        let isOver = elapsed > timeout
        let absent = zip(members, layout.nodes).filter { !$0.counts && !$1.isRemoved }.map(\.1.name)
        if let wanted = untilPeered, !hasPeered {
            hasPeered = isComplete && peers.allSatisfy { $0 >= wanted }
            if hasPeered {
                let seconds = String(format: "%.1f", elapsed)
                view.say(
                    "Every node has at least \(wanted) \(wanted == 1 ? "peer" : "peers"), \(seconds) s after startup.")
            } else if isOver {
                throw .untilPeered(wanted, seconds: timeout, why: why("peer counts are", peers, absent))
            }
        }
        firstHeight = firstHeight ?? heights.max()
        if let block = untilBlock {
            guard isComplete, heights.allSatisfy({ $0 >= block }) else {
                if isOver { throw .untilBlock(block, seconds: timeout, why: why("heights are", heights, absent)) }
                return false
            }
            // A stored block proves nothing about this run, so a resumed chain must also grow, provided that a block is
            // due well before the timeout.
            let isBlockDue =
                layout.record.blockTime > 0 && 2 * Double(layout.record.blockTime) < timeout
                && !latest.contains { $0?.snapshot.skipsEmptyBlocks == true }
            guard !layout.isResumed || block == 0 || !isBlockDue || heights.max() ?? 0 > firstHeight ?? 0 else {
                if isOver {
                    throw .control(
                        "the stored chain has block \(block), but it hasn't grown in \(Int(timeout)) s; see the nodes' logs"
                    )
                }
                return false
            }
            guard untilPeered == nil || hasPeered else { return false }
            let hashes = await hashes(of: block, counting.map { layout.nodes[$0] })
            guard let hash = try Self.common(hashes, of: block, isOver: isOver) else { return false }
            view.say("Every node has block \(block), \(hash).")
        }
        guard untilBlock != nil || hasPeered else { return false }
        let unchecked = absent + (hasGeth ? [GethNode.name] : [])
        if !unchecked.isEmpty { view.say("Not checked: \(unchecked.joined(separator: ", ")).") }
        return true
    }

    /// The hash that all nodes have for a block; nil if they differ, or if a node didn't respond. A difference is an
    /// error only after the timeout, because a reorganization may still replace the block at some nodes.
    static func common(_ hashes: [String?], of block: UInt64, isOver: Bool) throws(ClusterError) -> String? {
        if Set(hashes).count == 1, let hash = hashes.first ?? nil { return hash }
        guard isOver else { return nil }
        throw .differentHashes(block, hashes.map { $0 ?? "?" })
    }

    private func why<Number: BinaryInteger>(_ words: String, _ numbers: [Number], _ absent: [String]) -> String {
        "\(words) \(numbers.map { "\($0)" }.joined(separator: ", "))"
            + (absent.isEmpty ? "" : "; not running: \(absent.joined(separator: ", "))")
    }

    private func hashes(of block: UInt64, _ nodes: [ClusterLayout.Node]) async -> [String?] {
        var hashes: [String?] = []
        for node in nodes {
            let reply = try? await node.client?.call(
                "eth_getBlockByNumber", ["0x" + String(block, radix: 16)], flag: false)
            hashes.append(reply?.json["hash"]?.string)
        }
        return hashes
    }
}
