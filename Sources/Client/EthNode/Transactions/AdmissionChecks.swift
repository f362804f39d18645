import Chain
import Gossip
import Primitives

/// Runs the jobs that check the current batch of `Admission`, and collects their results.
struct AdmissionChecks: Sendable {
    /// One for each job, in the order of the batch.
    private var results: [AdmissionResult?] = []

    /// Starts the check of a batch. Two jobs share a large batch of a user, who waits for it. Peers never get more than
    /// one thread.
    ///
    /// - Parameter hasAccounts: whether the state of the head says anything about today's accounts.
    mutating func run(
        _ entries: [(entry: Admission.Entry, sender: Address?)], rules: PoolHead, hasAccounts: Bool,
        _ node: inout ChainContext
    ) {
        let configuration: EthConfiguration = node.configuration
        let isShared: Bool = entries.count { $0.entry.origin.isUser && $0.sender == nil } > Admission.batchSize / 2
        let middle: Int = isShared ? entries.count / 2 : entries.count
        let parts = [entries[..<middle], entries[middle...]].filter { !$0.isEmpty }
        results = parts.map { _ in nil }
        for (index, part) in parts.enumerated() {
            let job: AdmissionJob = AdmissionJob(
                store: node.store, config: configuration.genesis.config, head: node.head, rules: rules,
                accounts: hasAccounts ? configuration.accounts : nil, executor: configuration.executor,
                verifier: configuration.blobVerifier, entries: Array(part))
            node.run("check transactions") { .admission(job.run(), part: index) }
        }
    }

    /// Takes the result of one job. Returns that of the whole batch once all jobs are done.
    mutating func collect(_ result: AdmissionResult, index: Int) -> AdmissionResult? {
        results[index] = result
        let all: [AdmissionResult] = results.compactMap { $0 }
        guard all.count == results.count else { return nil }
        results = []
        return AdmissionResult(head: all.compactMap(\.head).first, checked: all.flatMap(\.checked))
    }
}
