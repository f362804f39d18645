import StarlingDevP2P
import StarlingSansIO

/// The receiver of a job's result.
enum JobOwner: Sendable {
    case host(HostID, ticket: UInt64)
    /// A host that builds a response for a peer.
    case serving(HostID, ticket: UInt64, PendingResponse)
    case archive(ticket: UInt64)
    case nodeLists(ticket: UInt64)
}

/// A response that is being built.
struct PendingResponse: Sendable {
    let connection: ConnectionID
    /// The upload capacity to refund when the job completes.
    let reservedBytes: Int
    let startedAt: Instant
}

/// The owners of the jobs that are running.
struct JobOwners: Sendable {
    private var owners: [JobID: JobOwner] = [:]
    private var lastID: UInt64 = 0

    /// Assigns an id to a new job.
    mutating func add(_ owner: JobOwner) -> JobID {
        lastID += 1
        let id = JobID(rawValue: lastID)
        owners[id] = owner
        return id
    }

    /// Removes a completed job, and returns its owner; nil if the job is unknown.
    mutating func remove(_ id: JobID) -> JobOwner? { owners.removeValue(forKey: id) }
}
