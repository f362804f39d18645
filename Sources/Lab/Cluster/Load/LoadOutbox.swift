import StarlingBlocks
import StarlingLab

/// The queue of one sender's signed transactions that its node hasn't accepted yet. It performs no I/O.
struct LoadOutbox {
    /// The result of submitting a transaction.
    typealias Outcome = Workload.Response

    private struct Entry {
        let transaction: PooledTransaction
        /// The transaction's index among all transactions of the sender.
        let position: Int
        /// Whether a submission got no response, so that the node may already have the transaction.
        var isInDoubt = false
    }

    /// Pools keep 64 transactions behind a missing nonce, so a refusal within a batch doesn't overflow their queue.
    private static let maxBatch = 64
    /// The maximum size of the queue. Hex encoding doubles it, which stays below the nodes' request limit of 5 MiB.
    private static let maxBytes = 2 << 20

    private var entries: [Entry] = []
    private var added = 0
    private var bytes = 0
    private var lastAcknowledged = -1
    /// The maximum size of the next batch. It drops to 1 after a failure, so that no transactions pile up behind a
    /// nonce gap, and doubles after each success.
    private var window = maxBatch

    /// Whether enough transactions have been signed in advance.
    var isFull: Bool { bytes >= Self.maxBytes || entries.count >= 4_096 }

    mutating func add(_ transaction: PooledTransaction) {
        entries.append(Entry(transaction: transaction, position: added))
        added += 1
        bytes += transaction.size
    }

    /// The next batch, lowest nonce first.
    ///
    /// - Parameter due: the number of the sender's transactions that are due by now; nil once the sending period is
    ///   over. The batch then ends at the last transaction that is in doubt, or that an acknowledged one waits for.
    func batch(due: Int?) -> [PooledTransaction] {
        let end = due ?? max(lastAcknowledged, entries.last(where: \.isInDoubt)?.position ?? -1) + 1
        return entries.prefix(window).prefix { $0.position < end }.map(\.transaction)
    }

    /// Processes the responses to the last batch, and returns them as `Workload.Response.meaning` interprets them.
    mutating func received(_ responses: [Outcome]) -> [Outcome] {
        var (kept, outcomes) = ([Entry](), [Outcome]())
        for (index, response) in responses.enumerated() {
            var entry = entries[index]
            let outcome = response.meaning(isInDoubt: entry.isInDoubt)
            outcomes.append(outcome)
            if outcome == .accepted { lastAcknowledged = max(lastAcknowledged, entry.position) }
            if outcome == .accepted || outcome == .refused(Outcome.usedNonce) {
                bytes -= entry.transaction.size
            } else {
                entry.isInDoubt = entry.isInDoubt || outcome == .unanswered
                kept.append(entry)
            }
        }
        entries.replaceSubrange(..<responses.count, with: kept)
        window = kept.isEmpty ? min(Self.maxBatch, window * 2) : 1
        return outcomes
    }
}
