package import StarlingKeyValue

/// The outcome of a step of indexing.
package struct IndexProgress: Hashable, Sendable {
    /// The number of blocks that remain to be indexed.
    package let missingBlocks: Int
    /// Whether the step found no work. Blocks may still be missing, if their receipts are.
    package let isIdle: Bool
}

/// Maintains the log index and the state history index. Readers are correct however far behind it is.
///
/// Steps may run concurrently with imports and pruning, but not with each other, `amendState`, or a restore of the
/// whole store.
package struct ChainIndexer: Sendable {
    private let chain: ChainStore

    package init(_ chain: ChainStore) { self.chain = chain }

    /// Performs one step for each index.
    ///
    /// - Parameter limit: about how many postings each may process.
    package func step(limit: Int = 1 << 17) throws(StorageError) -> IndexProgress {
        let snapshot = try chain.store.snapshot()
        let logs = try IndexBuilder.step(LogSource(chain, snapshot), chain, snapshot, limit: limit)
        let state = try IndexBuilder.step(StateHistorySource(snapshot), chain, snapshot, limit: limit)
        return IndexProgress(
            missingBlocks: max(logs.missingBlocks, state.missingBlocks), isIdle: logs.isIdle && state.isIdle)
    }
}
