package import StarlingPrimitives

/// The head of a node's chain, as far as it is known.
package struct ChainPosition: Hashable, Sendable {
    let hash: Hash32
    /// Nil for a peer with eth/68, whose Status has no block number.
    let number: UInt64?
    /// Nil if it is unknown, or if the chain no longer adds difficulty.
    let totalDifficulty: UInt256?

    package init(hash: Hash32, number: UInt64?, totalDifficulty: UInt256?) {
        (self.hash, self.number, self.totalDifficulty) = (hash, number, totalDifficulty)
    }

    /// Whether this head is more than `blocks` ahead of another. Without numbers, any greater difficulty counts.
    func isAhead(of other: ChainPosition, by blocks: UInt64) -> Bool {
        if let number, let theirs = other.number { return number > theirs && number - theirs > blocks }
        guard let totalDifficulty, let theirs = other.totalDifficulty else { return false }
        return totalDifficulty > theirs
    }
}
