/// A fork between the nodes of a cluster. Each element is a run of blocks without a split: the root ends at the common
/// ancestor, and a leaf at the highest head of its nodes.
package struct ForkTree: Codable, Equatable, Sendable, CustomStringConvertible {
    /// The number of the run's last block.
    package var number: UInt64
    /// The hash of that block. Nil at the root if the common ancestor is no longer tracked; it is then below `number`.
    package var hash: String?
    /// The names of the nodes whose head is in this run.
    package var nodes: [String] = []
    /// None, or at least two, in the order of their first nodes.
    package var branches: [ForkTree] = []

    private static let maxNames: Int = 6

    /// The ends of all branches.
    package var leaves: [ForkTree] { branches.isEmpty ? [self] : branches.flatMap(\.leaves) }

    package var description: String {
        let heads = leaves.map { leaf in
            let more = leaf.nodes.count - Self.maxNames
            let names = leaf.nodes.prefix(Self.maxNames).joined(separator: ", ") + (more > 0 ? " and \(more) more" : "")
            return "\(names) at block \(leaf.number) (\(leaf.hash?.prefix(10) ?? ""))"
        }
        let start = hash == nil ? "at or before block \(number)" : "after block \(number)"
        return "Chain forked \(start): \(heads.joined(separator: "; "))"
    }
}
