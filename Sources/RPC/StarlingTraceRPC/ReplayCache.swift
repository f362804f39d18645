import Chain
import Execution
import KeyValue
import StarlingJSONRPC

/// The changes of a block's first transactions.
struct ReplayedPrefix: Sendable {
    /// By transaction index; nil for an application transaction, which is executed every time.
    private(set) var changes: [TransactionChanges?] = []
    private(set) var byteCount: Int = 0

    /// Later transactions of a block aren't cached. The most transactions that a full block can have take 1.5 KB each.
    static let maxBytes: Int = 1_536 * Int(BlockLimits.referenceGasLimit / Fork.amsterdam.minTransactionGas)
    /// The limit for all blocks. An entry may take half of it.
    static let cacheBytes: Int = 64 << 20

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
    var replayCache: ReplayCache { shared.object { ReplayCache(maxBytes: ReplayedPrefix.cacheBytes) } }
}
