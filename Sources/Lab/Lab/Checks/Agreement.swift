import StarlingFaults
package import StarlingPrimitives
package import StarlingStorage

/// The safety check that all nodes have the same finalized blocks.
///
/// If the consensus has no finality, a block counts as final once it has `depth` descendants.
package struct Agreement: Sendable {
    /// Two nodes with different blocks at one height.
    struct Conflict: Hashable {
        let height: UInt64
        let node: String
        let other: String
        let at: Double
    }

    /// The number of descendants that make a block final if the consensus has no finality.
    private let depth: UInt64
    private let names: [String]
    /// The final blocks by height, each with the node that had it first.
    private var blocks: [UInt64: (hash: Hash32, node: Int)] = [:]
    /// The height up to which each node has been compared, exclusive.
    private var compared: [Int]
    private(set) var conflict: Conflict?
    private var hasFinality: Bool = false
    /// While this is true, blocks that the consensus hasn't declared final aren't compared, and earlier ones are forgotten.
    var allowsDeepReorganizations: Bool = false {
        didSet {
            guard oldValue, !allowsDeepReorganizations, !hasFinality else { return }
            blocks = [:]
            compared = compared.map { _ in 0 }
        }
    }

    /// The number of blocks to compare again after a reorganization or restart. A deeper difference changes their
    /// hashes too.
    private static let recheck = 256

    init(_ roster: Roster, depth: UInt64) {
        (self.depth, names) = (depth, roster.names)
        compared = [Int](repeating: 0, count: names.count)
    }

    /// The heights of a node's final blocks to pass to `note` next. The last compared height is included, in case its
    /// block was replaced.
    package mutating func wanted(of node: Int, head: UInt64, final: UInt64?) -> Range<UInt64> {
        hasFinality = hasFinality || final ?? 0 > 0
        guard final != nil || !allowsDeepReorganizations else { return 0..<0 }
        let end = final.map { $0 + 1 } ?? head + 1 - min(depth, head + 1)
        return max(1, min(UInt64(compared[node]), end)) - 1..<end
    }

    /// Compares a node's final block with the other nodes' at that height. Call it in ascending order of height.
    package mutating func note(_ hash: Hash32, height: UInt64, of node: Int, at second: Double) {
        let first = blocks[height] ?? (hash: hash, node: node)
        blocks[height] = first
        if first.hash != hash {
            conflict = conflict ?? Conflict(height: height, node: names[node], other: names[first.node], at: second)
        }
        compared[node] = Int(height) + 1
    }

    /// Compares the new final blocks of a node. If the disk fails, the next call tries again.
    package mutating func compare(_ node: Int, _ chain: ChainStore, head: UInt64, at second: Double) {
        for height in (try? wanted(of: node, head: head, final: chain.newest(.finalized)?.number)) ?? 0..<0 {
            guard let hash = try? chain.canonicalHash(height) else { return }
            note(hash, height: height, of: node, at: second)
        }
    }

    /// Marks a node's recent blocks for another comparison, after a reorganization or a restart.
    package mutating func changed(_ node: Int) { compared[node] = max(0, compared[node] - Self.recheck) }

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
