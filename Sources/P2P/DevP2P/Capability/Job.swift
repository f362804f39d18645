/// Synchronous work that runs on a worker thread, such as disk I/O or a CPU-intensive computation.
///
/// The simulator runs a job inline with virtual latency, so `work` may use only the values that it has captured. The
/// result goes to the `JobTable` of the job's owner, which looks it up by `ticket`.
public struct Job: Sendable {
    /// The name of the job, for metrics and traces.
    public let name: StaticString
    /// Whether the job still runs if the node stops before the job has started.
    public let outlivesStop: Bool
    /// Identifies the job to its owner.
    public let ticket: UInt64
    /// The work itself. It stores its result in the owner's `JobTable`.
    public let work: @Sendable () -> Void
    /// Whether the job has low priority. Background jobs have their own threads, so they never delay other jobs.
    package var isBackground: Bool = false

    /// Creates a job with a caller-assigned ticket. `JobTable.add` assigns the ticket and stores the result for you.
    public init(
        name: StaticString, ticket: UInt64, outlivesStop: Bool = false, work: @escaping @Sendable () -> Void
    ) {
        self.name = name
        self.ticket = ticket
        self.outlivesStop = outlivesStop
        self.work = work
    }

    /// Returns the same job with another ticket, so that an owner of several `JobTable`s can keep their tickets
    /// distinct.
    public func renamed(_ ticket: UInt64) -> Job {
        var job = Job(name: name, ticket: ticket, outlivesStop: outlivesStop, work: work)
        job.isBackground = isBackground
        return job
    }
}
