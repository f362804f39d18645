import StarlingDevP2P
import StarlingSansIO

/// Counts the bytes that each connection has yet to write. The node counts them itself, so it knows of congestion as soon as it
/// causes it.
struct Congestion: Sendable {
    /// The maximum number of jobs that wait for a congested connection. `eth` has one at a time, other capabilities a
    /// few. Further ones run at once, and the limit of the connection's output applies.
    private static let maxDeferredJobs: Int = 64

    /// The time of a byte at the lowest rate at which a connection stays open: 64 KiB in 20 s.
    private static let slowestByteNanoseconds: Int = 305_176

    /// When all that was sent to each connection has arrived at the latest, on a link of that rate.
    private(set) var latestArrivals: [ConnectionID: Instant] = [:]
    private var deferredJobs: [ConnectionID: [(host: HostID, job: ServingJob)]] = [:]
    private var unsent: [ConnectionID: Int] = [:]
    /// The connections whose peers read more slowly than this node sends.
    private(set) var congested: Set<ConnectionID> = []
    /// The capabilities that wait for `HostCall.writable`, in order.
    private var waiting: [(connection: ConnectionID, index: Int)] = []

    /// Counts bytes that were passed to a connection.
    mutating func sent(_ bytes: Int, to connection: ConnectionID, now: Instant) {
        // The limit prevents an overflow.
        let start = min(max(latestArrivals[connection] ?? now, now), now + .seconds(86_400))
        latestArrivals[connection] = start + .nanoseconds(bytes * Self.slowestByteNanoseconds)
        unsent[connection, default: 0] += bytes
        if unsent[connection, default: 0] >= ConnectionLimits.congestedBytes { congested.insert(connection) }
    }

    /// Counts bytes that a connection has written, and returns the deferred jobs that may run now.
    mutating func written(_ bytes: Int, to connection: ConnectionID) -> [(host: HostID, job: ServingJob)] {
        unsent[connection, default: 0] -= bytes
        guard unsent[connection, default: 0] < ConnectionLimits.writableBytes else { return [] }
        congested.remove(connection)
        return deferredJobs.removeValue(forKey: connection) ?? []
    }

    /// Keeps a job that would build a response for a congested connection, and returns whether it has.
    mutating func defers(_ job: ServingJob, of host: HostID) -> Bool {
        guard congested.contains(job.connection), deferredJobs[job.connection]?.count ?? 0 < Self.maxDeferredJobs else {
            return false
        }
        deferredJobs[job.connection, default: []].append((host, job))
        return true
    }

    mutating func wait(for connection: ConnectionID, index: Int) {
        if !waiting.contains(where: { $0 == (connection, index) }) { waiting.append((connection, index)) }
    }

    /// Removes and returns the first capability that may send again.
    ///
    /// - Parameter throttled: the connections whose messages wait for the upload limits.
    mutating func popWritable(except throttled: Set<ConnectionID>) -> (connection: ConnectionID, index: Int)? {
        waiting.firstIndex { !congested.contains($0.connection) && !throttled.contains($0.connection) }
            .map { waiting.remove(at: $0) }
    }

    mutating func remove(_ connection: ConnectionID) {
        unsent[connection] = nil
        latestArrivals[connection] = nil
        deferredJobs[connection] = nil
        congested.remove(connection)
        waiting.removeAll { $0.connection == connection }
    }
}
