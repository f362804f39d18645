import StarlingBlocks
package import StarlingKeyValue

/// The reason why the head can't return to one of its ancestors.
package enum RewindObstacle: Hashable, Sendable {
    /// The target's state or body is pruned. `oldest` is the first block that has both.
    case pruned(oldest: UInt64)
    /// The rewind doesn't fit into one batch, which reaches only `lowest`.
    case tooLarge(lowest: UInt64)
}

extension ChainStore {
    /// The most gas that one rewind may undo beyond the default state history: about a million transfers.
    package static let maxRewindGas: UInt64 = 20_000_000_000
    /// The gas that each block adds to a rewind, besides that of its transactions.
    private static let rewindGasPerBlock: UInt64 = 5_000

    /// Returns why the head can't be rewound to a canonical block; nil if it can.
    ///
    /// - Parameter movesState: whether the state must be rewound in the same batch.
    package func rewindObstacle(to target: UInt64, movesState: Bool = true) throws(StorageError) -> RewindObstacle? {
        let oldestState = movesState ? try stateHead()?.rowsFrom ?? 0 : 0
        let oldest = max(oldestState, try historyStart())
        guard target >= oldest else { return .pruned(oldest: oldest) }
        let lowest = movesState ? try lowestRewindTarget(toward: target) : target
        return target < lowest ? .tooLarge(lowest: lowest) : nil
    }

    /// Returns the lowest block, not below `target`, to which the state can be rewound in one step.
    ///
    /// A rewind is one atomic batch, so its size is limited. Repeated rewinds reach every state that is kept.
    package func lowestRewindTarget(toward target: UInt64, maxGas: UInt64 = maxRewindGas) throws(StorageError) -> UInt64
    {
        guard let state = try stateHead() else { return target }
        let target = max(target, state.rowsFrom)
        var number = state.block.number - min(state.block.number, StatePath.maxNamed)
        var gas: UInt64 = 0
        while number > target {
            gas += min(try header(number: number)?.gasUsed ?? 0, maxGas) + Self.rewindGasPerBlock
            guard gas <= maxGas else { return number }
            number -= 1
        }
        return target
    }
}
