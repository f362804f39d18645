/// The class of a call, by its expected cost. Each class has its own threads, so that no class waits for another.
package enum Work: Sendable {
    /// A point read, which takes microseconds: a receipt, or one record of the head block or its state.
    case point
    /// A few records of the chain.
    case lookup
    /// Many blocks, or a large result.
    case scan
    /// Execution on the built-in EVM, which a client can keep busy for seconds.
    case contract
    /// Execution by another executor, which mostly waits for an external plugin.
    case execution
    /// The system statistics for `GET /metrics`.
    case monitoring
    /// The database reads for subscription notifications.
    case events
}

/// The thread count and the time limit of each kind of work.
package struct WorkLimits: Sendable {
    /// The limits of one kind of work.
    package struct Share: Sendable {
        /// Number of threads.
        package var threads: Int
        /// Maximum time of a call, from its arrival to its result.
        package var time: Duration
        /// The time limit of a trial (see `CallQueue`); zero disables trials.
        package var trialTime: Duration = .zero
        /// Whether the threads run at a lower priority than the rest of the node.
        package var isPolite: Bool = false
    }

    package var lookups = Share(threads: 2, time: .seconds(10))
    package var scans = Share(threads: 2, time: .seconds(30), isPolite: true)
    /// These threads are CPU-bound, so more of them would only slow down the node.
    package var contracts = Share(threads: 2, time: .seconds(30), trialTime: .milliseconds(250), isPolite: true)
    /// These threads mostly wait for an external plugin.
    package var executions = Share(threads: 6, time: .seconds(30))
    package var monitoring = Share(threads: 1, time: .seconds(10))
    package var events = Share(threads: 1, time: .seconds(30))
    /// Maximum memory of the calls that wait for a thread, for each kind of work, in bytes.
    package var maxWaitingBytes = 64 << 20

    package init() {}

    /// The time after which a batch starts no more calls.
    var batchTime: Duration { max(scans.time, contracts.time) }
}

/// A server's worker threads: one pool for each kind of `Work`.
package final class Workers: Sendable {
    package let inlineBudget: InlineBudget = InlineBudget()
    private let points: CallThreads
    private let lookups: CallThreads
    private let scans: CallThreads
    private let contracts: CallThreads
    private let executions: CallThreads
    private let monitoring: CallThreads
    private let events: CallThreads

    package init(_ limits: WorkLimits) {
        points = CallThreads(limits.lookups, maxWaitingBytes: limits.maxWaitingBytes)
        lookups = CallThreads(limits.lookups, maxWaitingBytes: limits.maxWaitingBytes)
        scans = CallThreads(limits.scans, maxWaitingBytes: limits.maxWaitingBytes)
        contracts = CallThreads(limits.contracts, maxWaitingBytes: limits.maxWaitingBytes)
        executions = CallThreads(limits.executions, maxWaitingBytes: limits.maxWaitingBytes)
        monitoring = CallThreads(limits.monitoring, maxWaitingBytes: limits.maxWaitingBytes)
        events = CallThreads(limits.events, maxWaitingBytes: limits.maxWaitingBytes)
    }

    package subscript(work: Work) -> CallThreads {
        switch work {
        case .point: points
        case .lookup: lookups
        case .scan: scans
        case .contract: contracts
        case .execution: executions
        case .monitoring: monitoring
        case .events: events
        }
    }

    /// Fails all queued and running calls, and returns when the threads have exited.
    package func stop() async {
        for threads in [points, lookups, scans, contracts, executions, monitoring, events] { await threads.stop() }
    }
}
