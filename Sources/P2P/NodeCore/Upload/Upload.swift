import StarlingDevP2P
import StarlingSansIO

/// The upload scheduler. It counts bytes by traffic class, and queues the messages and requests that exceed the upload
/// limits. It also limits concurrent responses, so that peers' requests never occupy all worker threads.
///
/// All peers share `maxServing` threads, in the order of `ServingQueue`. One more thread is reserved for peers within their
/// time budget, so that their requests don't wait for the expensive jobs of others.
struct Upload: Sendable {
    /// A message or request that may proceed now.
    enum Release: Sendable {
        case send(ConnectionID, OutboundMessage)
        /// Run the job for a response of this size. The bytes are reserved until `finishResponse`.
        case serve(ServingQueue.Entry, bytes: Int)
        /// The node's `SocketProtocol` may send this many bytes.
        case grant(bytes: Int)
    }

    var congestion: Congestion = .init()
    private var budget: UploadBudget
    private var backlog: RelayBacklog
    private var requests = ServingQueue()
    private var bulk = BulkUpload()
    /// The number of responses that are being built on the shared threads. Empty ones don't count.
    private var activeResponses = 0
    /// The peer whose response is being built on the reserved thread.
    private var reservedThreadUser: ConnectionID?
    private let maxServing: Int
    private var counters: UploadStatus

    init(_ limits: [UploadLimit], maxServing: Int = 4, now: Instant) {
        self.maxServing = max(1, maxServing)
        budget = UploadBudget(limits, now: now)
        // Gossip that can't be sent within four seconds is outdated by then.
        let backlogBytes = limits.map { 4 * Double($0.bytes) / $0.period.inSeconds }.min() ?? 0
        backlog = RelayBacklog(maxGossipBytes: Int(min(backlogBytes, Double(64 << 20))))
        counters = UploadStatus(limits: limits)
    }

    var status: UploadStatus {
        var status = counters
        status.latestArrivals = congestion.latestArrivals
        status.waitingMessages = backlog.count
        status.waitingBytes = backlog.bytes
        status.waitingRequests = requests.count
        return status
    }

    /// Tells a host which peers are behind.
    func describe(in context: inout HostContext<any Sendable>) {
        context.congested = congestion.congested
        context.throttled = backlog.peers
    }

    /// As `Congestion.popWritable`.
    mutating func popWritable() -> (connection: ConnectionID, index: Int)? {
        congestion.popWritable(except: backlog.peers)
    }

    /// As `RelayBacklog.hasOverflowed`.
    func hasOverflowed(_ connection: ConnectionID) -> Bool { backlog.hasOverflowed(connection) }

    /// The number of bytes that can be relayed now; `.max` without a limit.
    mutating func relayCapacity(now: Instant) -> Int {
        guard budget.isLimited else { return .max }
        return backlog.isEmpty ? budget.relayCapacity(now: now) : 0
    }

    /// Returns true and counts the message if it may be sent now. Otherwise queues it, or drops gossip if the queue is full.
    mutating func admit(_ message: OutboundMessage, to connection: ConnectionID, now: Instant) -> Bool {
        let bytes = message.frameBytes
        if !message.endedStreams.isEmpty {
            let ended = backlog.remove(to: connection) {
                $0.capability == message.capability && $0.stream.map(message.endedStreams.contains) == true
            }
            counters.heldBack.relayDropped &+= UInt64(ended)
        }
        if message.uploadClass == .relay, budget.isLimited,
            !backlog.isEmpty || !budget.admits(bytes, .relay, now: now)
        {
            if backlog.append(message, to: connection) {
                counters.heldBack.relayDelayed &+= 1
            } else {
                counters.heldBack.relayDropped &+= 1
            }
            return false
        }
        recordSent(bytes, message.uploadClass, messages: 1, now: now)
        return true
    }

    /// Counts bytes that aren't part of the capabilities' messages.
    mutating func recordControl(bytes: Int, now: Instant) { recordSent(bytes, .control, messages: 0, now: now) }

    /// Counts an effect of the node's `SocketProtocol`, or queues its request for upload capacity.
    mutating func handle(_ effect: SocketEffect, now: Instant) {
        count(bulk.charge(effect, to: &budget, now: now), .serving, messages: 0)
    }

    mutating func recordAnnouncedOnly() { counters.heldBack.blocksAnnouncedOnly &+= 1 }

    private mutating func recordSent(_ bytes: Int, _ kind: UploadClass, messages: UInt64, now: Instant) {
        budget.charge(bytes, kind, now: now)
        count(bytes, kind, messages: messages)
    }

    private mutating func count(_ bytes: Int, _ kind: UploadClass, messages: UInt64) {
        guard let index = UploadClass.allCases.firstIndex(of: kind) else { return }
        counters.used[index].bytes &+= UInt64(bytes)
        counters.used[index].messages &+= messages
    }

    /// Admits a request, or queues it and returns nil. If the queue is full, the request gets an empty response.
    mutating func schedule(_ entry: ServingQueue.Entry, now: Instant) -> Release? {
        if requests.isEmpty, activeResponses < maxServing, let bytes = reserve(for: entry.job, now: now) {
            requests.recordServed(entry.job.connection)
            return startResponse(entry, bytes)
        }
        guard requests.append(entry) else { return emptyResponse(entry) }
        if budget.isLimited { counters.heldBack.requestsDelayed &+= 1 }
        return nil
    }

    private mutating func startResponse(_ entry: ServingQueue.Entry, _ bytes: Int) -> Release {
        let peer = entry.job.connection
        guard bytes > 0 else { return .serve(entry, bytes: 0) }
        if activeResponses < maxServing { activeResponses += 1 } else { reservedThreadUser = peer }
        requests.jobStarted(for: peer)
        requests.charge(budget.transmissionTime(for: bytes), to: peer)
        return .serve(entry, bytes: bytes)
    }

    /// Charges the peer for the time that a response took to build, and refunds its reservation. Its actual size is charged
    /// when it is sent.
    mutating func finishResponse(_ response: PendingResponse, now: Instant) {
        guard response.reservedBytes > 0 else { return }
        if reservedThreadUser == response.connection { reservedThreadUser = nil } else { activeResponses -= 1 }
        requests.jobEnded(for: response.connection, after: now - response.startedAt, now: now)
        budget.refund(response.reservedBytes, now: now)
    }

    /// The next request for which a thread is free, and from when on its peer may use that thread.
    private var nextRequest: (entry: ServingQueue.Entry, at: Instant)? {
        if activeResponses < maxServing { return requests.next.map { ($0, Instant(nanoseconds: .min)) } }
        return reservedThreadUser == nil ? requests.nextWithinBudget : nil
    }

    /// When to call `release` next.
    var deadline: Instant? {
        let relay = backlog.nextBytes.flatMap { budget.sendTime(for: $0, .relay) }
        guard !requests.isEmpty else { return .earliest(relay, bulk.deadline(budget)) }
        let response = nextRequest.map { next in
            max(next.at, budget.sendTime(for: reservation(for: next.entry.job), .serving) ?? next.at)
        }
        return .earliest(relay, response, requests.nextExpiry)
    }

    /// The next queued message or request that the limits allow now. Call this until it is nil.
    mutating func release(now: Instant) -> Release? {
        if let bytes = backlog.nextBytes, budget.admits(bytes, .relay, now: now), let next = backlog.popFirst() {
            recordSent(bytes, .relay, messages: 1, now: now)
            return .send(next.connection, next.message)
        }
        guard !requests.isEmpty else { return bulk.grant(from: &budget, now: now).map { .grant(bytes: $0) } }
        if let next = nextRequest, next.at <= now, let granted = reserve(for: next.entry.job, now: now),
            let entry = requests.popFirst(of: next.entry.job.connection)
        {
            return startResponse(entry, granted)
        }
        return requests.popExpired(now: now).map { emptyResponse($0) }
    }

    /// Removes everything that is queued for a closed connection.
    mutating func remove(_ connection: ConnectionID) {
        congestion.remove(connection)
        backlog.remove(to: connection) { _ in true }
        requests.remove(connection)
    }

    /// More than a burst is admitted when the budget is full, and delays later responses.
    private func reservation(for job: ServingJob) -> Int {
        job.isIndivisible ? job.bytes : min(job.bytes, budget.maxResponseBytes)
    }

    /// Reserves the bytes for a response; nil if it must wait.
    private mutating func reserve(for job: ServingJob, now: Instant) -> Int? {
        let bytes = reservation(for: job)
        guard budget.admits(bytes, .serving, now: now) else { return nil }
        budget.charge(bytes, .serving, now: now)
        if bytes > budget.maxResponseBytes, let end = budget.sendTime(for: budget.maxResponseBytes, .serving) {
            requests.blockedUntil = end
        }
        if bytes < job.bytes { counters.heldBack.answersLimited &+= 1 }
        return bytes
    }

    private mutating func emptyResponse(_ entry: ServingQueue.Entry) -> Release {
        counters.heldBack.answersEmptied &+= 1
        return .serve(entry, bytes: 0)
    }
}
