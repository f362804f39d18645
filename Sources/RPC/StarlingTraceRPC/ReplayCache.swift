import Execution
import StarlingJSONRPC

/// The changes of a block's first transactions.
struct ReplayedPrefix: Sendable {
    /// By transaction index; nil for an application transaction, which is executed every time.
    private(set) var changes: [TransactionChanges?] = []
    private(set) var byteCount: Int = 0

    /// Later transactions of a block aren't cached. A block of 1,000 ERC-20 transfers takes a quarter of this.
    static let maxBytes: Int = 8 << 20

    /// Adds the changes of the transaction at `index`, if it is the next one and they fit.
    mutating func add(_ new: TransactionChanges?, at index: Int) {
        let total = byteCount + (new?.byteCount ?? MemoryLayout<TransactionChanges?>.stride)
        guard index == changes.count, total <= Self.maxBytes else { return }
        changes.append(new)
        byteCount = total
    }
}

/// Indexers trace a block's transactions one by one, which without this cache takes a quadratic number of executions.
typealias ReplayCache = HashCache<ReplayedPrefix>

extension RPCContext {
    var replayCache: ReplayCache { shared.object { ReplayCache(maxBytes: 64 << 20) } }
}
