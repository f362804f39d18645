import DevP2P
import SansIO
import StarlingSockets

// Sends messages and runs serving jobs within the upload limits.
extension NodeCore {
    /// The uploaded bytes, and what the limits have delayed or dropped.
    public var uploadStatus: UploadStatus { upload.status }

    /// Sends a message, or queues it until the upload limits allow it.
    mutating func send(_ message: OutboundMessage, to id: ConnectionID) {
        guard connections.isOpen(id) else { return }
        if upload.take(message, to: id, now: now) { transmit(message, to: id) }
    }

    /// Runs a job that builds a response for a peer, or queues it until the upload limits allow it and a thread is free for it.
    mutating func serve(_ job: ServingJob, for host: HostID) {
        guard let connection = connections[job.connection], !connection.isClosing else { return }
        guard !upload.congested.contains(job.connection) || connection.owed.count >= Self.maxOwed else {
            connections[job.connection]?.owed.append((host, job))
            return
        }
        if let release = upload.take(ServingQueue.Entry(job: job, host: host), now: now) { perform(release) }
    }

    /// The maximum number of jobs that wait for a congested connection. `eth` has one at a time, other capabilities a
    /// few. Further ones run at once, and the limit of the connection's output applies.
    private static let maxOwed = 64

    mutating func congested(_ id: ConnectionID, _ isCongested: Bool) {
        guard connections[id] != nil else { return }
        if isCongested { upload.congested.insert(id) } else { upload.congested.remove(id) }
        guard !isCongested, let owed = connections[id]?.owed, !owed.isEmpty else { return }
        connections[id]?.owed = []
        for (host, job) in owed { serve(job, for: host) }
    }

    /// Runs the queued jobs and sends the queued messages that the upload limits allow now.
    mutating func drainUploads() {
        while let release = upload.release(now: now) { perform(release) }
    }

    private mutating func perform(_ release: Upload.Release) {
        switch release {
        case .send(let id, let message): transmit(message, to: id)
        case .grant(let bytes): deliver(.socket(.uploadGranted(bytes: bytes)), to: .sockets)
        case .serve(let entry, let bytes):
            let served = Served(connection: entry.job.connection, bytes: bytes, since: now)
            run(entry.job.job(bytes: bytes), for: .serving(entry.host, ticket: entry.job.ticket, served))
        }
    }

    private mutating func transmit(_ message: OutboundMessage, to id: ConnectionID) {
        guard connections.isOpen(id) else { return }
        hosts.sent(message)
        appendSend(message, to: id)
    }
}
