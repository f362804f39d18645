package import Chain
package import DevP2P
package import Gossip
package import Primitives
import Storage

/// A command that submits a transaction that `SubmissionChecker` has already checked, so that the node needs no job for it.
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

extension Transactions {
    /// Takes a local transaction that has passed its check. It is queued for another one if the check is out of date, or if it
    /// would overtake other local transactions.
    mutating func submit(_ submission: CheckedSubmission, _ node: inout ChainContext) {
        let check: CheckedSubmission.Check = submission.check
        let candidate: PoolCandidate = check.candidate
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
