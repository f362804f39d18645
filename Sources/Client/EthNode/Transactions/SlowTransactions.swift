import StarlingBlocks
import StarlingEngines
import StarlingExecution
import StarlingGossip
import StarlingPrimitives
import StarlingSansIO

/// The pooled transactions that exceeded the time limit for building a block, and when to try them again.
///
/// They are postponed rather than dropped: peers would send them again, and a stalled machine can make any transaction time out.
struct SlowTransactions: Sendable {
    private static let firstDelay: Duration = .seconds(60)
    private static let maxDelay: Duration = .seconds(86_400)

    private var entries: [Hash32: (delay: Duration, until: Instant)] = [:]

    /// Postpones the transaction that has timed out, if any. Its delay quadruples with each timeout. The pool's size
    /// bounds the number of entries.
    mutating func record(_ update: ChainUpdate, _ pool: TransactionPool, _ node: inout ChainContext) {
        guard let slow = update.timedOut else { return }
        entries = entries.filter { pool[$0.key] != nil }
        let hash = slow.transaction.hash
        let delay = entries[hash].map { min($0.delay * 4, Self.maxDelay) } ?? Self.firstDelay
        entries[hash] = (delay, node.now + delay)
        node.emit(.transactionTimedOut(hash, sender: slow.sender, retryAfter: delay))
    }

    /// Returns why a transaction is left out of this node's blocks; nil if it hasn't timed out.
    func delay(of hash: Hash32) -> String? {
        entries[hash].map { _ in "it has exceeded this validator's limit of time or memory; replace it" }
    }

    /// Removes the postponed transactions from a block's candidates. This is safe for an import too, which then only
    /// has to recover their senders again.
    func removePostponed(from candidates: inout [RecoveredTransaction], now: Instant) {
        guard !entries.isEmpty else { return }
        candidates.removeAll { candidate in entries[candidate.transaction.hash].map { now < $0.until } ?? false }
    }
}
