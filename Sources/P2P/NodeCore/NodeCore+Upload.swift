import StarlingDevP2P

// Sends messages and runs serving jobs within the upload limits.
extension NodeCore {
    /// Upload statistics, including the traffic that the limits have delayed or dropped.
    package var uploadStatus: UploadStatus { upload.status }

    /// Sends a message, or queues it until the upload limits allow it.
    mutating func send(_ message: OutboundMessage, to id: ConnectionID) {
        guard connections.isOpen(id) else { return }
        let hasFlowControl = message.capability == hosts.topics2.index
        if upload.admit(message, to: id, hasFlowControl: hasFlowControl, now: now) { transmit(message, to: id) }
    }

    /// Runs a job that builds a response, or queues it until upload capacity and a worker thread are available.
    mutating func serve(_ job: ServingJob, for host: HostID) {
        guard let connection = connections[job.connection], !connection.isClosing else { return }
        guard !upload.congested.contains(job.connection) || !connection.canDeferJob else {
            connections[job.connection]?.deferredJobs.append((host, job))
            return
        }
        if let release = upload.schedule(ServingQueue.Entry(job: job, host: host), now: now) { perform(release) }
    }

    mutating func congested(_ id: ConnectionID, _ isCongested: Bool) {
        guard connections[id] != nil else { return }
        if isCongested { upload.congested.insert(id) } else { upload.congested.remove(id) }
        guard !isCongested, let deferredJobs = connections[id]?.deferredJobs, !deferredJobs.isEmpty else { return }
        connections[id]?.deferredJobs = []
        for (host, job) in deferredJobs { serve(job, for: host) }
    }

    /// Runs the queued jobs and sends the queued messages that the upload limits allow now.
    mutating func drainUploads() {
        while let release = upload.release(now: now) { perform(release) }
    }

    private mutating func perform(_ release: Upload.Release) {
        switch release {
        case .send(let id, let message): transmit(message, to: id)
        case .grant(let bytes): deliver(HostCommand.socket(.uploadGranted(bytes: bytes)), to: .sockets)
        case .serve(let entry, let bytes):
            let response = PendingResponse(connection: entry.job.connection, reservedBytes: bytes, startedAt: now)
            run(entry.job.job(bytes: bytes), for: .serving(entry.host, ticket: entry.job.ticket, response))
        }
    }

    private mutating func transmit(_ message: OutboundMessage, to id: ConnectionID) {
        guard connections.isOpen(id) else { return }
        hosts.recordSent(message, to: id)
        appendSend(message, to: id)
    }
}
