import StarlingBlocks
import StarlingExecution
import StarlingJSONRPC
import StarlingKeyValue

/// The state changes of a block's first transactions.
struct ReplayedPrefix: Sendable {
    /// The changes by transaction index; nil for an application transaction, which is executed every time.
    private(set) var changes: [TransactionChanges?] = []
    private(set) var byteCount: Int = 0

    /// The limit for one block, beyond which its transactions aren't cached. It allows 1.5 KB for each transaction of a
    /// block that is full of the cheapest ones.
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

/// A cache of transactions' state changes, by block. Indexers trace a block's transactions one by one, which would
/// otherwise take a quadratic number of executions.
typealias ReplayCache = HashCache<ReplayedPrefix>

extension RPCContext {
    var replayCache: ReplayCache { shared.object { ReplayCache(maxBytes: ReplayedPrefix.cacheBytes) } }
}
