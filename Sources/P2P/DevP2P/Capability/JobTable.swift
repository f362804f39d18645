public import StarlingSansIO
public import Synchronization

/// The running jobs of one owner, each with a slot for its result. Results stay typed, while the node and the driver
/// handle only tickets.
public struct JobTable<Result: Sendable>: Sendable {
    /// The storage for one job's result. The worker thread writes it once.
    @usableFromInline
    final class Slot: Sendable {
        @usableFromInline let result = Mutex<Result?>(nil)

        @inlinable init() {}
    }

    /// `connection` is the peer for which the job builds a response; nil for any other job.
    @usableFromInline typealias Entry = (slot: Slot, connection: ConnectionID?)

    @usableFromInline var entries: [UInt64: Entry] = [:]
    @usableFromInline var lastTicket: UInt64 = 0

    /// Creates an empty table, whose first ticket is 1.
    @inlinable
    public init() {}

    /// The number of running jobs.
    public var count: Int { entries.count }

    /// Creates a job and records it.
    @inlinable
    public mutating func add(
        _ name: StaticString, outlivesStop: Bool = false, _ work: @escaping @Sendable () -> Result
    ) -> Job {
        let (ticket, slot) = enter(nil)
        return Job(name: name, ticket: ticket, outlivesStop: outlivesStop) {
            let result = work()
            slot.result.withLock { $0 = result }
        }
    }

    /// Creates a job that builds a response for a peer, and records it. The job never runs if the peer disconnects
    /// first.
    ///
    /// - Parameters:
    ///   - bytes: the maximum size of the response if upload is unlimited, before compression.
    ///   - since: when the request arrived.
    ///   - work: receives the number of bytes that the response may have.
    public mutating func add(
        _ name: StaticString, to connection: ConnectionID, bytes: Int, since: Instant,
        _ work: @escaping @Sendable (_ bytes: Int) -> Result
    ) -> ServingJob {
        let (ticket, slot) = enter(connection)
        return ServingJob(name: name, ticket: ticket, connection: connection, bytes: bytes, since: since) { bytes in
            let result = work(bytes)
            slot.result.withLock { $0 = result }
        }
    }

    @inlinable
    mutating func enter(_ connection: ConnectionID?) -> (UInt64, Slot) {
        lastTicket += 1
        let slot = Slot()
        entries[lastTicket] = (slot, connection)
        return (lastTicket, slot)
    }

    /// Removes and returns the result of a job that has ended; nil if the ticket is unknown.
    @inlinable
    public mutating func takeResult(of ticket: UInt64) -> Result? {
        entries.removeValue(forKey: ticket)?.slot.result.withLock { $0 }
    }

    /// Removes the jobs that build responses for a peer that has disconnected.
    public mutating func removeAll(of connection: ConnectionID) {
        entries = entries.filter { $0.value.connection != connection }
    }
}
