/// Decides whether the nodes that remain after a wipe or a removal have the blocks of the others.
struct ChainCopies {
    /// The blocks by which a copy may seem to be behind, because the nodes aren't polled at the same moment.
    private static let pollingLag: UInt64 = 3

    /// The heads of the remaining nodes; nil for an unknown one, which is no copy.
    let heads: [UInt64?]

    /// Whether a remaining node has reached a block.
    func include(block number: UInt64) -> Bool { heads.contains { $0.map { $0 >= number } ?? false } }

    /// Whether a remaining node is near the highest of these heads. An unknown one may be of any height.
    func areNear(_ lost: [UInt64?]) -> Bool {
        guard !heads.isEmpty, !lost.contains(nil) else { return false }
        guard let highest = lost.compactMap(\.self).max(), highest > 0 else { return true }
        return include(block: highest > Self.pollingLag ? highest - Self.pollingLag : 1)
    }
}
