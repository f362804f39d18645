package import StarlingBlocks
package import StarlingDevP2P
package import StarlingGossip
package import StarlingPrimitives

/// One or more local transactions for the pool, and the receiver of their results.
package struct Submission: Sendable {
    package typealias Results = [Result<Hash32, PoolError>]
    package typealias Receiver = ReplyTo<Result<Hash32, PoolError>?>

    package enum Kind: Sendable {
        case single
        /// A single transaction that was validated in advance. It needs no job if the head and fork are unchanged.
        case checked(Check)
        /// A single transaction that is attributed to this sender without its signature. Only a development chain
        /// accepts it.
        case impersonated(Address)
        /// Transactions that are checked together. Restored ones were accepted before a restart, so the node tracks them even if
        /// the pool rejects them.
        case batch(isRestored: Bool)
    }

    /// A successful result of `SubmissionChecker`. It is valid only for this head and fork.
    package struct Check: Sendable {
        package let candidate: PoolCandidate
        package let head: Hash32
        package let fork: Fork
        /// Retained for the checks of concurrent submissions.
        var snapshot: SubmissionChecker.SharedSnapshot?

        package init(_ candidate: PoolCandidate, head: Hash32, fork: Fork) {
            self.candidate = candidate
            self.head = head
            self.fork = fork
        }
    }

    package let transactions: [PooledTransaction]
    package private(set) var kind: Kind
    let reply: @Sendable (Results?) -> Reply

    /// - Parameter receiver: gets nil if the node stops first.
    package init(_ transaction: PooledTransaction, impersonating sender: Address? = nil, _ receiver: Receiver) {
        transactions = [transaction]
        kind = sender.map(Kind.impersonated) ?? .single
        reply = { receiver.reply($0?.first) }
    }

    package init(checked check: Check, _ receiver: Receiver) {
        self.init(check.candidate.pooled, receiver)
        kind = .checked(check)
    }

    /// - Parameter receiver: gets nil if the node stops first, or if the validation queue has no capacity for the batch. In that
    ///   case nothing was submitted, and single transactions are still accepted.
    package init(batch: [PooledTransaction], isRestored: Bool = false, _ receiver: ReplyTo<Results?>) {
        transactions = batch
        kind = .batch(isRestored: isRestored)
        reply = { receiver.reply($0) }
    }

    /// Splits transactions into batches that each fit into the validation queue.
    package static func parts(of transactions: [PooledTransaction]) -> [[PooledTransaction]] {
        var parts: [[PooledTransaction]] = []
        var bytes = 0
        for transaction in transactions {
            if parts.last.map({ $0.count >= 1_024 || bytes >= 4 << 20 }) ?? true {
                parts.append([])
                bytes = 0
            }
            parts[parts.count - 1].append(transaction)
            bytes += transaction.size
        }
        return parts
    }
}
