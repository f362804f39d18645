public import StarlingSansIO

/// A job that builds a response for a peer. The node runs it as soon as the upload budget allows.
public struct ServingJob: Sendable {
    /// The name of the job, for metrics and traces.
    public let name: StaticString
    /// Identifies the job to its owner.
    public let ticket: UInt64
    /// The connection to the peer.
    public let connection: ConnectionID
    /// The maximum size of the response if upload is unlimited, in bytes.
    public let bytes: Int
    /// When the request arrived.
    public let since: Instant
    /// Whether the peer accepts only a complete response. An upload limit then delays the response instead of shortening it.
    package var isIndivisible: Bool = false
    private let work: @Sendable (Int) -> Void

    /// Creates a serving job. `work` receives the maximum response size that the upload budget allows, in bytes.
    public init(
        name: StaticString, ticket: UInt64, connection: ConnectionID, bytes: Int, since: Instant,
        work: @escaping @Sendable (Int) -> Void
    ) {
        self.name = name
        self.ticket = ticket
        self.connection = connection
        self.bytes = bytes
        self.since = since
        self.work = work
    }

    /// Returns the job for a response of at most `bytes` bytes.
    public func job(bytes: Int) -> Job {
        let work = work
        return Job(name: name, ticket: ticket) { work(bytes) }
    }

    /// Returns the same job with another ticket.
    @usableFromInline
    package func renamed(_ ticket: UInt64) -> ServingJob {
        var job = ServingJob(name: name, ticket: ticket, connection: connection, bytes: bytes, since: since, work: work)
        job.isIndivisible = isIndivisible
        return job
    }
}
