package import Chain
import Gossip
import Primitives
package import Storage
import Synchronization

/// Validates a local transaction on the calling thread, which saves a job. It recovers one sender and reads one
/// account.
package final class SubmissionChecker: Sendable {
    private let store: ChainStore
    private let configuration: EthConfiguration
    private let lastHead = Mutex<ChainHead?>(nil)

    package init(store: ChainStore, configuration: EthConfiguration) {
        (self.store, self.configuration) = (store, configuration)
    }

    /// Returns nil if the node must validate the transaction itself: if it is invalid, if the head state isn't stored,
    /// or if it has blobs or authorizations, which take too long here.
    package func check(_ pooled: PooledTransaction, unixTime: UInt64) -> Submission.Check? {
        guard pooled.transaction.type != .blob, pooled.transaction.type != .setCode, let head = head() else {
            return nil
        }
        let rules = configuration.poolHead(after: head, isConfirmed: true, unixTime: unixTime)
        let job = AdmissionJob(
            store: store, config: configuration.genesis.config, head: head, rules: rules,
            accounts: configuration.accounts, executor: configuration.executor, verifier: nil,
            entries: [(Admission.Entry(transaction: pooled, origin: .user(ticket: 0)), nil)])
        guard case .candidate(let candidate)? = job.run().checked.first?.verdict else { return nil }
        return Submission.Check(candidate, head: head.hash, fork: rules.fork)
    }

    private func head() -> ChainHead? {
        guard let hash = try? store.headHash() else { return nil }
        if let head = lastHead.withLock({ $0 }), head.hash == hash { return head }
        let head = try? store.head(hash)
        lastHead.withLock { $0 = head }
        return head
    }
}
