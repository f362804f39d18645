import StarlingDevP2P

// Sends messages and runs serving jobs within the upload limits.
extension NodeCore {
    /// Upload statistics, including the traffic that the limits have delayed or dropped.
    package var uploadStatus: UploadStatus { upload.status }

    /// Sends a message, or queues it until the upload limits allow it.
    mutating func send(_ message: OutboundMessage, to id: ConnectionID) {
        guard connections.isOpen(id) else { return }
        if let refused = OversizedMessage(message, hosts.roster) {
            return emit(.capability(OversizedMessage.source, refused))
        }
        var message = message
        if message.capability == hosts.topics2.index { message.mustArrive = true }
        if upload.admit(message, to: id, now: now) { return transmit(message, to: id) }
        if upload.hasOverflowed(id) { close(id, .subprotocolError) }
    }

    /// Runs a job that builds a response, or queues it until upload capacity and a worker thread are available.
    mutating func serve(_ job: ServingJob, for host: HostID) {
        guard connections.isOpen(job.connection), !upload.congestion.defers(job, of: host) else { return }
        if let release = upload.schedule(ServingQueue.Entry(job: job, host: host), now: now) { perform(release) }
    }

    mutating func written(_ bytes: Int, to id: ConnectionID) {
        guard connections.isOpen(id) else { return }
        for (host, job) in upload.congestion.written(bytes, to: id) { serve(job, for: host) }
    }

    /// Runs the queued jobs and sends the queued messages that the upload limits allow now.
    mutating func drainUploads() {
        while let release = upload.release(now: now) { perform(release) }
    }

    /// Calls the capabilities that have waited to send, and may now.
    mutating func resumeSenders(_ budget: inout Int) {
        while budget > 0, let (id, index) = upload.popWritable() {
            if connections.isOpen(id) { call(at: index, .writable(id, index: index)) }
            drainHosts(&budget)
        }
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
        upload.congestion.sent(message.frameBytes, to: id, now: now)
        appendSend(message, to: id)
    }
}
