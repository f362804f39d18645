import StarlingEthCrypto
package import StarlingPrimitives

/// The fraction of each history file that a node keeps as Reed-Solomon shards, such as 1/8.
package struct HistoryShare: Hashable, Sendable {
    private let numerator: Int
    private let denominator: Int

    /// Parses `A/B`, where 1 ≤ A ≤ B ≤ 255.
    package init?(_ text: String) {
        let parts: [UInt8?] = text.split(separator: "/", omittingEmptySubsequences: false).map { UInt8($0) }
        guard parts.count == 2, let top = parts[0], let bottom = parts[1], 1 <= top, top <= bottom else { return nil }
        (numerator, denominator) = (Int(top), Int(bottom))
    }

    /// Returns the indices of a node's shards, rounded up to whole shards.
    ///
    /// They are the same for all files. With independent choices, one unlucky file among thousands would break the history.
    package func indices(of node: NodeID, in layout: HistoryManifest.Layout) -> [Int] {
        let count: Int = (layout.dataShards * numerator + denominator - 1) / denominator
        let ranks: [Hash32] = (0..<layout.totalShards).map { Keccak256.hash(node.bytes + [UInt8($0)]) }
        return ranks.indices.sorted { ranks[$0] < ranks[$1] }.prefix(count).sorted()
    }
}
