import StarlingBlocks
import StarlingGossip
import StarlingPrimitives

/// Runs the jobs that check the current batch of `Admission`, and collects their results.
struct AdmissionChecks: Sendable {
    /// One for each job, in the order of the batch.
    private var results: [AdmissionResult?] = []

    /// Starts validating a batch. A large local batch is split into two jobs, because its submitter is waiting. Peers
    /// never get more than one thread.
    ///
    /// - Parameter hasAccounts: whether the head state is recent enough to validate against.
    mutating func run(
        _ entries: [(entry: Admission.Entry, sender: Address?)], rules: PoolHead, hasAccounts: Bool,
        _ node: inout ChainContext
    ) {
        let configuration = node.configuration
        let isShared = entries.count { $0.entry.origin.isUser && $0.sender == nil } > Admission.batchSize / 2
        let middle = isShared ? entries.count / 2 : entries.count
        let parts = [entries[..<middle], entries[middle...]].filter { !$0.isEmpty }
        results = parts.map { _ in nil }
        for (index, part) in parts.enumerated() {
            let job = AdmissionJob(
                store: node.store, config: configuration.genesis.config, head: node.head, rules: rules,
                accounts: hasAccounts ? configuration.accounts : nil, executor: configuration.executor,
                verifier: configuration.blobVerifier, entries: Array(part))
            node.run("check transactions") { .admission(job.run(), part: index) }
        }
    }

    /// Records the result of one job. Returns the result of the whole batch once all jobs have completed.
    mutating func collect(_ result: AdmissionResult, index: Int) -> AdmissionResult? {
        results[index] = result
        let all = results.compactMap { $0 }
        guard all.count == results.count else { return nil }
        results = []
        return AdmissionResult(head: all.compactMap(\.head).first, checked: all.flatMap(\.checked))
    }
}
