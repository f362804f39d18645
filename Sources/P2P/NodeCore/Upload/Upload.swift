import DevP2P
import SansIO
import StarlingSockets

/// The node's upload. It counts the bytes by class, and queues messages and requests that must wait: for the upload limits, if there
/// are any, and requests also while others are being answered. So peers' requests never take all worker threads.
struct Upload: Sendable {
    /// A queued message or request whose turn has come.
    enum Release: Sendable {
        case send(ConnectionID, OutboundMessage)
        /// Run the job for a response of this size. The bytes are reserved until `settle`.
        case serve(ServingQueue.Entry, bytes: Int)
        /// The node's `SocketProtocol` may send this many bytes.
        case grant(bytes: Int)
    }

    /// A request that has waited for this long gets an empty response. Most clients time out after five seconds or
    /// more; with an empty response they can ask another peer earlier.
    static let patience = Duration.seconds(4)

    /// The connections whose peers read more slowly than this node sends.
    var congested: Set<ConnectionID> = []
    private var budget: UploadBudget
    private var backlog: RelayBacklog
    private var requests = ServingQueue()
    private var bulk: BulkUpload = BulkUpload()
    /// The number of responses that are being built. Empty ones don't count.
    private var serving = 0
    private let maxServing: Int
    private var counted: UploadStatus

    init(_ limits: [UploadLimit], maxServing: Int = 4, now: Instant) {
        self.maxServing = max(1, maxServing)
        budget = UploadBudget(limits, now: now)
        // Messages that can't be sent within four seconds are outdated by then.
        let seconds = limits.map { 4 * Double($0.bytes) / $0.period.inSeconds }.min() ?? 0
        backlog = RelayBacklog(maxBytes: Int(min(seconds, Double(64 << 20))))
        counted = UploadStatus(limits: limits)
    }

    var isLimited: Bool { budget.isLimited }

    var status: UploadStatus {
        var status = counted
        status.waitingMessages = backlog.count
        status.waitingBytes = backlog.bytes
        status.waitingRequests = requests.count
        return status
    }

    /// The number of bytes that can be relayed at once.
    mutating func relayRoom(now: Instant) -> Int { backlog.isEmpty ? budget.relayRoom(now: now) : 0 }

    /// Counts a message that may be sent now, or queues it.
    ///
    /// - Returns: whether to send it now.
    mutating func take(_ message: OutboundMessage, to connection: ConnectionID, now: Instant) -> Bool {
        let bytes = message.frameBytes
        if !message.endedStreams.isEmpty {
            let ended = backlog.remove(message.endedStreams, of: message.capability, to: connection)
            counted.heldBack.relayDropped &+= UInt64(ended)
        }
        if message.uploadClass == .relay, budget.isLimited,
            !backlog.isEmpty || !budget.admits(bytes, .relay, now: now)
        {
            if backlog.append(message, to: connection) {
                counted.heldBack.relayDelayed &+= 1
            } else {
                counted.heldBack.relayDropped &+= 1
            }
            return false
        }
        note(bytes, message.uploadClass, messages: 1, now: now)
        return true
    }

    /// Counts bytes that aren't part of the capabilities' messages.
    mutating func note(control bytes: Int, now: Instant) { note(bytes, .control, messages: 0, now: now) }

    /// Counts an effect of the node's `SocketProtocol`, or queues its request for upload capacity.
    mutating func note(_ effect: SocketEffect, now: Instant) {
        count(bulk.charge(effect, to: &budget, now: now), .serving, messages: 0)
    }

    mutating func noteAnnouncedOnly() { counted.heldBack.blocksAnnouncedOnly &+= 1 }

    private mutating func note(_ bytes: Int, _ kind: UploadClass, messages: UInt64, now: Instant) {
        budget.charge(bytes, kind, now: now)
        count(bytes, kind, messages: messages)
    }

    private mutating func count(_ bytes: Int, _ kind: UploadClass, messages: UInt64) {
        guard let place = UploadClass.allCases.firstIndex(of: kind) else { return }
        counted.used[place].bytes &+= UInt64(bytes)
        counted.used[place].messages &+= messages
    }

    /// Takes a request. Returns nil if it was queued; if the queue is full, it gets an empty response.
    mutating func take(_ entry: ServingQueue.Entry, now: Instant) -> Release? {
        if requests.isEmpty, let bytes = grant(entry.job.bytes, now: now) {
            requests.serve(entry.job.connection)
            return begin(entry, bytes)
        }
        guard requests.append(entry) else { return emptied(entry) }
        if budget.isLimited { counted.heldBack.requestsDelayed &+= 1 }
        return nil
    }

    private mutating func begin(_ entry: ServingQueue.Entry, _ bytes: Int) -> Release {
        if bytes > 0 { serving += 1 }
        requests.charge(budget.time(for: bytes), to: entry.job.connection)
        return .serve(entry, bytes: bytes)
    }

    /// Called when a response has been built. Its bytes are charged when it is sent, so the reserved ones are
    /// returned.
    mutating func settle(granted bytes: Int, now: Instant) {
        if bytes > 0 { serving -= 1 }
        budget.refund(bytes, now: now)
    }

    /// Notes how long it took to build a response for a peer. Others come first until they have had as much.
    mutating func charge(_ time: Duration, to connection: ConnectionID) { requests.charge(time, to: connection) }

    /// When to call `release` next.
    var deadline: Instant? {
        let relay = backlog.nextBytes.flatMap { budget.moment(for: $0, .relay) }
        let next = serving < maxServing ? requests.nextBytes : nil
        let answer = next.flatMap { budget.moment(for: min($0, budget.largestAnswer), .serving) }
        return [relay, answer, requests.isEmpty ? bulk.deadline(budget) : requests.oldest.map { $0 + Self.patience }]
            .compactMap { $0 }.min()
    }

    /// The next queued message or request that the limits allow now. Call this until it is nil.
    mutating func release(now: Instant) -> Release? {
        if let bytes = backlog.nextBytes, budget.admits(bytes, .relay, now: now), let next = backlog.popFirst() {
            note(bytes, .relay, messages: 1, now: now)
            return .send(next.connection, next.message)
        }
        guard !requests.isEmpty else { return bulk.grant(from: &budget, now: now).map { .grant(bytes: $0) } }
        if let bytes = requests.nextBytes, let granted = grant(bytes, now: now), let entry = requests.popFirst() {
            return begin(entry, granted)
        }
        return requests.popOverdue(since: now + (.zero - Self.patience)).map { emptied($0) }
    }

    /// Removes everything that is queued for a closed connection.
    mutating func remove(_ connection: ConnectionID) {
        congested.remove(connection)
        backlog.remove(connection)
        requests.remove(connection)
    }

    /// Reserves the bytes for a response; nil if it must wait.
    private mutating func grant(_ wanted: Int, now: Instant) -> Int? {
        guard serving < maxServing else { return nil }
        let bytes = min(wanted, budget.largestAnswer)
        guard budget.admits(bytes, .serving, now: now) else { return nil }
        budget.charge(bytes, .serving, now: now)
        if bytes < wanted { counted.heldBack.answersLimited &+= 1 }
        return bytes
    }

    private mutating func emptied(_ entry: ServingQueue.Entry) -> Release {
        counted.heldBack.answersEmptied &+= 1
        return .serve(entry, bytes: 0)
    }
}
