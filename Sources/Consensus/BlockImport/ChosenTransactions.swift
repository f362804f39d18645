import StarlingBlocks
import StarlingConsensusAPI
import StarlingExecution

/// The transactions that an engine has chosen for a block (`BlockDraft.transactions`).
struct ChosenTransactions {
    private(set) var all: [RecoveredTransaction] = []
    private let allowsSkipping: Bool

    /// Returns nil if the draft leaves the choice to the node.
    ///
    /// - Parameter known: transactions whose senders need no recovery.
    init?(_ draft: BlockDraft, at fork: Fork, known: [RecoveredTransaction]) throws(BuildError) {
        guard let chosen = draft.transactions else { return nil }
        allowsSkipping = draft.allowsSkipping
        let senders = SenderRecovery(
            chosen, at: fork, known: Dictionary(known.map { ($0.transaction.hash, $0.sender) }) { first, _ in first })
        defer { senders.cancel() }
        for index in chosen.indices {
            do { all.append(try senders.transaction(at: index)) } catch {
                if allowsSkipping { continue }
                throw Self.failure(of: chosen[index], at: index, "\(error)")
            }
        }
    }

    /// Throws for the first chosen transaction that the block doesn't include, unless the draft allows that.
    func check(included: [Transaction], skipped: [SkippedTransaction]) throws(BuildError) {
        guard !allowsSkipping, included.count < all.count else { return }
        let index = included.indices.first { included[$0] != all[$0].transaction } ?? included.count
        let error = skipped.first { $0.transaction == all[index].transaction }?.error
        throw Self.failure(
            of: all[index].transaction, at: index,
            error.map { "\($0)" } ?? "it exceeds the block's limit of gas, bytes, blobs or time")
    }

    private static func failure(of transaction: Transaction, at index: Int, _ reason: String) -> BuildError {
        .execution(.inTransaction(index: index, .refused("\(transaction.hash): \(reason)")))
    }
}
