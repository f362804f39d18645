import Faults
import KeyValue
package import Primitives
import Storage

/// Compares the chains of running nodes at every final height: up to the block that the consensus has declared final. Where it
/// declares none, a block counts as final once some are on top of it.
package struct Agreement {
    /// Two nodes with different blocks at one height.
    struct Conflict: Hashable {
        let height: UInt64
        let node: String
        let other: String
        let at: Double
    }

    /// The number of blocks on top of a block that make it final, if the consensus declares none so.
    private let depth: UInt64
    private let names: [String]
    /// The final blocks by height, each with the node that had it first.
    private var blocks: [UInt64: (hash: Hash32, node: Int)] = [:]
    /// The height up to which each node has been compared, exclusive.
    private var compared: [Int]
    private(set) var conflict: Conflict?

    /// How many blocks are compared again after a change. A difference further down shows in their hashes too.
    private static let recheck = 256

    init(_ roster: Roster, depth: UInt64) {
        (self.depth, names) = (depth, roster.names)
        compared = [Int](repeating: 0, count: names.count)
    }

    /// The final heights of a node that `note` needs next. The last one is repeated, in case it was replaced.
    package func wanted(of node: Int, head: UInt64, final: UInt64?) -> Range<UInt64> {
        let end = final.map { $0 + 1 } ?? head + 1 - min(depth, head + 1)
        return max(1, min(UInt64(compared[node]), end)) - 1..<end
    }

    /// Compares a final block of a node. Its heights come in ascending order.
    package mutating func note(_ hash: Hash32, height: UInt64, of node: Int, at second: Double) {
        let first = blocks[height] ?? (hash: hash, node: node)
        blocks[height] = first
        if first.hash != hash {
            conflict = conflict ?? Conflict(height: height, node: names[node], other: names[first.node], at: second)
        }
        compared[node] = Int(height) + 1
    }

    /// Compares the new final blocks of a node. If the disk fails, the next call tries again.
    mutating func compare(_ node: Int, _ chain: ChainStore, head: UInt64, at second: Double) {
        for height in (try? wanted(of: node, head: head, final: chain.newest(.finalized)?.number)) ?? 0..<0 {
            guard let hash = try? chain.canonicalHash(height) else { return }
            note(hash, height: height, of: node, at: second)
        }
    }

    /// A node has reorganized its chain, or restarted on what its disk has kept.
    mutating func changed(_ node: Int) { compared[node] = max(0, compared[node] - Self.recheck) }

    /// The number of these nodes that were compared beyond the genesis block, and the highest height compared.
    func count(of nodes: [Int]) -> (nodes: Int, height: UInt64) {
        let counts = nodes.map { compared[$0] }.filter { $0 > 1 }
        return (counts.count, UInt64(max(0, (counts.max() ?? 0) - 1)))
    }
}

extension Agreement.Conflict: CustomStringConvertible {
    var description: String {
        "\(other) and \(node) have different blocks \(height), seen at \(Text.short(at)) s"
    }
}
