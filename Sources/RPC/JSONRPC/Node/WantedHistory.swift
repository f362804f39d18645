import StarlingKeyValue
import StarlingStorage

/// The blocks whose history the node is configured to have.
///
/// A gap among them makes a search incomplete, and so an error. Older history is absent for good, so an error for it would
/// never end, and would fail every wallet that waits for a transaction.
struct WantedHistory: Sendable {
    /// See `NodeProfile.backfillFloor`.
    var floor: UInt64 = 0
    /// See `NodeProfile.history`.
    var length: UInt64?

    /// Returns the block from which the history is complete once backfill has finished, and whether it has.
    func status(in chain: ChainReader) throws(RPCError) -> (start: UInt64, isComplete: Bool) {
        let pruned: UInt64 = try chain.load { () throws(StorageError) in try chain.store.historyStart() }
        let gaps: [Range<UInt64>] = try chain.load { () throws(StorageError) in
            try ChainHistory(chain.store).gaps()?.ranges ?? []
        }
        guard let newest = gaps.last else { return (pruned, true) }
        let end: UInt64 = try chain.head().number + 1
        let first: UInt64 = max(pruned, floor, end - min(end, length ?? .max))
        let unwanted: UInt64 = gaps.last { $0.lowerBound < first }.map { min($0.upperBound, first) } ?? 0
        return (max(pruned, unwanted), newest.upperBound <= first)
    }
}
