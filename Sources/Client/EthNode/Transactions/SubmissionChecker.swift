package import StarlingBlocks
import StarlingGossip
import StarlingPrimitives
package import StarlingStorage
import Synchronization

/// Validates a local transaction on the calling thread, which saves a job. It recovers one sender and reads one
/// account.
package final class SubmissionChecker: Sendable {
    /// A snapshot that concurrent submissions share. Only their checks retain it, so an idle node holds none.
    final class SharedSnapshot: Sendable {
        fileprivate let head: Hash32
        /// It is shared only within this second, because it keeps the database from discarding old data.
        fileprivate let unixTime: UInt64
        fileprivate let snapshot: Mutex<AdmissionJob.Snapshot>

        fileprivate init(for job: AdmissionJob, unixTime: UInt64) {
            head = job.head.hash
            self.unixTime = unixTime
            snapshot = Mutex(job.takeSnapshot())
        }
    }

    private struct Latest {
        weak var shared: SharedSnapshot?
    }

    private let store: ChainStore
    private let configuration: EthConfiguration
    private let lastHead = Mutex<ChainHead?>(nil)
    private let latest: Mutex<Latest> = .init(Latest())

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
        let shared: SharedSnapshot = snapshot(for: job, unixTime: unixTime)
        // An event loop doesn't wait for another one.
        let result: AdmissionResult = shared.snapshot.withLockIfAvailable { job.run(on: &$0) } ?? job.run()
        guard case .candidate(let candidate)? = result.checked.first?.verdict else { return nil }
        var check = Submission.Check(candidate, head: head.hash, fork: rules.fork)
        check.snapshot = shared
        return check
    }

    private func snapshot(for job: AdmissionJob, unixTime: UInt64) -> SharedSnapshot {
        if let shared = latest.withLock({ $0.shared }), shared.head == job.head.hash, shared.unixTime == unixTime {
            return shared
        }
        let shared = SharedSnapshot(for: job, unixTime: unixTime)
        latest.withLock { $0.shared = shared }
        return shared
    }

    private func head() -> ChainHead? {
        guard let hash = try? store.headHash() else { return nil }
        if let head = lastHead.withLock({ $0 }), head.hash == hash { return head }
        let head = try? store.head(hash)
        lastHead.withLock { $0 = head }
        return head
    }
}
