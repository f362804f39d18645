package import Chain
package import DevP2P
package import Gossip
package import Primitives
package import Storage
import Synchronization

/// A command that submits a transaction whose check the sender of the command has run, so that the node needs no job for it.
/// The result is the same as for `EthCommand.submit`.
package struct CheckedSubmission: Sendable {
    /// The result of a successful check. It holds only for this head and fork.
    package struct Check: Sendable {
        package let candidate: PoolCandidate
        package let head: Hash32
        package let fork: Fork

        package init(_ candidate: PoolCandidate, head: Hash32, fork: Fork) {
            (self.candidate, self.head, self.fork) = (candidate, head, fork)
        }
    }

    package let check: Check
    let receiver: Submissions.Receiver

    package init(_ check: Check, _ receiver: ReplyTo<Result<Hash32, PoolError>?>) {
        (self.check, self.receiver) = (check, receiver)
    }
}

/// Runs the check of a transaction on the calling thread. It recovers one signature and reads one account.
package final class SubmissionChecker: Sendable {
    private let store: ChainStore
    private let configuration: EthConfiguration
    private let lastHead: Mutex<ChainHead?> = Mutex(nil)

    package init(store: ChainStore, configuration: EthConfiguration) {
        (self.store, self.configuration) = (store, configuration)
    }

    /// Returns nil if the node must check the transaction: if it is invalid, if the state of the head isn't stored, and if it has
    /// blobs or authorizations, which take too long.
    package func check(_ pooled: PooledTransaction, unixTime: UInt64) -> CheckedSubmission.Check? {
        guard pooled.transaction.type != .blob, pooled.transaction.type != .setCode, let head = head() else {
            return nil
        }
        let rules: PoolHead = configuration.poolHead(after: head, isConfirmed: true, unixTime: unixTime)
        let job: AdmissionJob = AdmissionJob(
            store: store, config: configuration.genesis.config, head: head, rules: rules,
            accounts: configuration.accounts, executor: configuration.executor, verifier: nil,
            entries: [(Admission.Entry(transaction: pooled, origin: .user(ticket: 0)), nil)])
        guard case .candidate(let candidate)? = job.run().checked.first?.verdict else { return nil }
        return CheckedSubmission.Check(candidate, head: head.hash, fork: rules.fork)
    }

    private func head() -> ChainHead? {
        guard let hash = try? store.headHash() else { return nil }
        if let head = lastHead.withLock({ $0 }), head.hash == hash { return head }
        let head: ChainHead? = try? store.head(hash)
        lastHead.withLock { $0 = head }
        return head
    }
}

extension Transactions {
    /// Takes a local transaction that has passed its check. It is queued for another one if the check is out of date, or if it
    /// would overtake other local transactions.
    mutating func submit(_ submission: CheckedSubmission, _ node: inout ChainContext) {
        let (check, candidate): (CheckedSubmission.Check, PoolCandidate) = (
            submission.check, submission.check.candidate
        )
        followFork(&node)
        guard !isClosed, check.head == node.head.hash, check.fork == pool.head.fork, hasAccounts(node),
            submissions.isEmpty, !admission.hasReturns
        else { return submit(candidate.pooled, sender: candidate.sender, submission.receiver, &node) }
        let ticket: UInt64 = submissions.add(count: 1) { [receiver = submission.receiver] in receiver.reply($0?.first) }
        let entry: Admission.Entry = Admission.Entry(transaction: candidate.pooled, origin: .user(ticket: ticket))
        guard screen(entry, &node) else { return }
        admit(AdmissionResult(head: check.head, checked: [(entry, .candidate(candidate))]), &node)
    }
}
