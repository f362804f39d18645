package import StarlingBlocks
package import StarlingEthNode
package import StarlingEthRuntime
import StarlingGossip
package import StarlingPrimitives
package import StarlingRuntime

// The rules that a node and a development chain share for their journals.
extension NodeService {
    /// Returns the transactions that must be journaled before their submitter gets these results.
    package nonisolated func toJournal(
        _ transactions: [PooledTransaction], after results: [Result<Hash32, SubmissionError>]
    ) async throws(JournalError) -> [PooledTransaction] {
        var new: [PooledTransaction] = []
        var known: [Hash32] = []
        for (transaction, result) in zip(transactions, results) where result.isAcceptance {
            if case .success = result { new.append(transaction) } else { known.append(transaction.hash) }
        }
        guard !known.isEmpty else { return new }
        do throws(NodeServiceError) {
            // Use the node's copy, whose blobs are verified.
            return new + (try await chain { [known] in known.compactMap(PoolView(of: $0).pooled) })
        } catch {
            throw JournalError(reason: "\(error)")
        }
    }

    /// Returns a journal's query of this node.
    ///
    /// - Parameter keeps: whether a transaction must survive a restart.
    package nonisolated func journalQuery(
        keeping keeps: @escaping @Sendable (PoolView, Hash32) -> Bool
    ) -> TransactionJournal.Pooled {
        { hashes in
            let found: [(Hash32, Hash32)]? = try? await self.chain { chain in
                let view = PoolView(of: chain)
                return hashes.compactMap { hash in
                    view.replacements(from: hash).first { keeps(view, $0) }.map { (hash, $0) }
                }
            }
            // If the node can't be queried, treat all transactions as kept, so that the journal loses none.
            return Dictionary(found ?? hashes.map { ($0, $0) }) { first, _ in first }
        }
    }
}

extension PoolView {
    /// A transaction, its replacement, the replacement of that one, and so on.
    fileprivate func replacements(from first: Hash32) -> some Sequence<Hash32> {
        // The limit bounds the time that the node is blocked.
        sequence(first: first) { if case .replaced(let next)? = status(of: $0) { next } else { nil } }.prefix(1_024)
    }
}

extension Result<Hash32, SubmissionError> {
    /// Whether the submitter relies on the node to keep the transaction.
    ///
    /// Clients take "already known" for a success, although the transaction may have come from a peer, or from a call
    /// that couldn't store it.
    package var isAcceptance: Bool {
        switch self {
        case .success, .failure(.rejected(.alreadyKnown)): true
        case .failure: false
        }
    }
}
