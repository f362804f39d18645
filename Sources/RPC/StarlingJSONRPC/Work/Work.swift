/// What a call needs, by how long it may take. Each kind of work has threads of its own, so that no kind waits for another.
package enum Work: Sendable {
    /// A receipt, or one record of the head or its state, which takes microseconds.
    case point
    /// A few records of the chain.
    case lookup
    /// Many blocks, or a large result.
    case scan
    /// The node's own EVM, which computes for seconds if a client wants it.
    case contract
    /// Another executor, which mostly waits for another program.
    case execution
    /// What `GET /metrics` reads of the system.
    case monitoring
    /// What subscribers are told of new blocks.
    case events
}

/// The threads and the time for each kind of work.
package struct WorkLimits: Sendable {
    /// The limits of one kind of work.
    package struct Share: Sendable {
        /// Number of threads.
        package var threads: Int
        /// Maximum time of a call, from its arrival to its result.
        package var time: Duration
        /// How long a call may run beside another one of its client, before it is stopped and queued again.
        package var trialTime: Duration = .zero
    }

    package var lookups = Share(threads: 2, time: .seconds(10))
    package var scans = Share(threads: 2, time: .seconds(30))
    /// These threads compute all the time, so that more of them would only hold up the node.
    package var contracts = Share(threads: 2, time: .seconds(30), trialTime: .milliseconds(250))
    /// These threads mostly wait for another program.
    package var executions = Share(threads: 6, time: .seconds(30))
    package var monitoring = Share(threads: 1, time: .seconds(10))
    package var events = Share(threads: 1, time: .seconds(30))
    /// Maximum memory of the calls that wait for a thread, for each kind of work, in bytes.
    package var maxWaitingBytes = 64 << 20

    package init() {}

    /// The time after which a batch starts no more calls.
    var batchTime: Duration { max(scans.time, contracts.time) }
}

/// The threads of a server.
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
        scans = CallThreads(limits.scans, maxWaitingBytes: limits.maxWaitingBytes, isPolite: true)
        contracts = CallThreads(limits.contracts, maxWaitingBytes: limits.maxWaitingBytes, isPolite: true)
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

    /// Refuses the calls that wait, and returns when no thread works any more.
    package func stop() async {
        for threads in [points, lookups, scans, contracts, executions, monitoring, events] { await threads.stop() }
    }
}
