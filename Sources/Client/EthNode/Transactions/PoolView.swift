package import StarlingBlocks
package import StarlingDevP2P
import StarlingExecution
package import StarlingGossip
package import StarlingPrimitives
import StarlingSansIO

/// A read-only view of a node's pool and of its parked transactions, which are local ones that wait outside the pool.
///
/// Don't keep this value: as long as a copy exists, the next change copies the whole pool.
package struct PoolView: Sendable {
    private let transactions: Transactions
    private let slow: SlowTransactions
    private let now: Instant

    package init(of chain: EthNode) {
        transactions = chain.transactions
        slow = chain.chain.slowTransactions
        now = chain.node.now
    }

    package var pool: TransactionPool { transactions.pool }
    package var parked: ParkedTransactions { transactions.local.parked }
    package var minedWithSidecars: [PooledTransaction] { transactions.local.minedWithSidecars }

    /// Whether a transaction is local and must survive a restart.
    package func keeps(_ hash: Hash32) -> Bool { transactions.local.keeps(hash) }

    /// Returns a pooled or parked transaction.
    package func transaction(_ hash: Hash32) -> Transaction? { pool[hash]?.transaction ?? parked[hash]?.transaction }

    /// Returns a pooled or parked transaction with its blobs.
    package func pooled(_ hash: Hash32) -> PooledTransaction? { pool[hash]?.pooled ?? parked.pooled(hash) }

    /// The nonce after a sender's transactions that will be mined without further action; nil if there are none.
    package func nextNonce(of sender: Address) -> UInt64? { transactions.local.nextNonce(of: sender, in: pool) }

    /// Returns the status of a transaction that isn't in the chain; nil if it is unknown.
    package func status(of hash: Hash32) -> TransactionStatus? {
        let status = transactions.local.status(of: hash, in: pool)
        guard status == .pending(reason: nil), let entry = pool[hash] else { return status }
        return .pending(reason: slow.delay(of: hash) ?? transactions.gossip.delay(of: entry, now: now))
    }
}

/// Transaction gossip statistics, for metrics and the health check.
package struct TransactionActivity: Sendable {
    package var parkedCount: Int = 0
    /// The number of peers' transactions that will be fetched again.
    package var deferredCount: Int = 0
    /// The numbers of dropped local transactions and of rebroadcast transactions since the node started.
    package var droppedCount: UInt64 = 0
    package var rebroadcastCount: UInt64 = 0
    /// The number of senders whose first transaction is stalled: it is executable, but blocks keep leaving it out.
    package var stalledCount: Int = 0
    /// The stalled transactions that are local.
    package var stalledLocals: [StalledTransaction] = []
    /// Those of `stalledLocals` whose gas limit is so high that validators may have abandoned them after a timeout.
    private var unbounded: Set<Hash32> = []

    package init() {}

    init(_ transactions: Transactions) {
        (parkedCount, droppedCount) = (transactions.local.parked.count, transactions.local.droppedCount)
        (deferredCount, rebroadcastCount) = (transactions.gossip.deferredCount, transactions.gossip.rebroadcastCount)
        stalledCount = transactions.gossip.stalled.count
        stalledLocals = transactions.gossip.stalled.filter { transactions.local.isActive($0.hash) }
        let entries = stalledLocals.compactMap { transactions.pool[$0.hash] }
        unbounded = Set(
            entries.filter { RecoveredTransaction($0.transaction, sender: $0.sender).mayRunLong }.map(\.hash))
    }

    /// The stalled local transactions that a timeout can't explain, and that therefore indicate a problem of this node.
    var undeliveredLocals: [StalledTransaction] { stalledLocals.filter { !unbounded.contains($0.hash) } }

    /// A warning about the stalled local transactions, with the remedy; nil if there are none.
    package var stallWarning: String? {
        let undelivered = undeliveredLocals
        let candidates = undelivered.isEmpty ? stalledLocals : undelivered
        guard let first = candidates.max(by: { $0.blocks < $1.blocks }) else { return nil }
        let timeout = undelivered.isEmpty ? "if the validators log that it runs too long, replace it; otherwise " : ""
        let others = stalledLocals.count > 1 ? ", like those of \(stalledLocals.count - 1) other senders" : ""
        return
            "local transaction \(first.hash) is executable, but \(first.blocks) blocks with spare capacity have left it out"
            + "\(others); \(timeout)check that peers connect this node to a validator, and that their pool settings accept it"
    }
}

extension LocalTransactionReport: EventSource {
    package typealias Event = LocalTransactionReport

    package static var eventName: CapabilityName { EthNode.eventName }
}
