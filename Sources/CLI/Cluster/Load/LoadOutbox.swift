import Chain
import Scenarios

/// The signed transactions of one sender that its node hasn't accepted yet, and which of them to send next. It has no I/O.
struct LoadOutbox {
    /// What came of sending a transaction.
    typealias Outcome = Workload.Response

    private struct Entry {
        let transaction: PooledTransaction
        /// Its place among the sender's transactions.
        let position: Int
        /// Whether the node may have it without our knowing.
        var isInDoubt = false
    }

    /// Pools keep 64 transactions behind a missing nonce, so a refusal within a batch doesn't overflow their queue.
    private static let maxBatch = 64
    /// Twice as much in hexadecimal, which is below the 5 MiB that nodes accept in a request.
    private static let maxBytes = 2 << 20

    private var entries: [Entry] = []
    private var added = 0
    private var bytes = 0
    private var lastAcknowledged = -1
    /// The size of the next batch: 1 after a failure, so that nothing piles up behind a gap; then it doubles.
    private var window = maxBatch

    /// Whether enough is signed ahead.
    var isFull: Bool { bytes >= Self.maxBytes || entries.count >= 4_096 }

    mutating func add(_ transaction: PooledTransaction) {
        entries.append(Entry(transaction: transaction, position: added))
        added += 1
        bytes += transaction.size
    }

    /// The next batch, lowest nonce first.
    ///
    /// - Parameter due: how many of the sender's transactions are due by now. Nil after the end: then only those are sent that
    ///   the node may have, or that acknowledged ones wait for.
    func batch(due: Int?) -> [PooledTransaction] {
        let end = due ?? max(lastAcknowledged, entries.last(where: \.isInDoubt)?.position ?? -1) + 1
        return entries.prefix(window).prefix { $0.position < end }.map(\.transaction)
    }

    /// Takes the responses to the last batch, and returns what they mean.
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
