import DequeModule
import StarlingDevP2P
import StarlingSansIO

/// The flow control of one peer's one-way messages, and this node's requests to it.
struct PeerSession: Sendable {
    typealias Context = MessageProtocol.Context

    /// The bytes of one-way messages that a peer may have unread. The last message may exceed it.
    static let window: Int = 1 << 20
    /// The number of requests in flight that every peer accepts.
    static let maxRequests: Int = 16
    /// Requests wait above this many bytes in flight, so that 16 full responses fit in the connection's output too.
    static let maxRequestBytes: Int = 4 << 20
    /// How long a cancelled request keeps its slot without a response.
    static let cancelGrace: Duration = .seconds(1)

    let peer: Peer
    /// When to send this node's first Credit; nil once it is sent. No operation starts before it.
    var opensAt: Instant?
    /// Whether the peer's first Credit has arrived.
    var hasPeerOpened: Bool = false
    /// The bytes that this node may still send.
    var sendCredit: Int = 0
    /// The tickets of one-way messages that wait for credit.
    var queuedSends: Deque<UInt64> = []
    /// The tickets of requests that wait for a free slot.
    var queuedRequests: Deque<UInt64> = []
    /// The tickets of streams that wait for the session to be established.
    var queuedStreams: Deque<UInt64> = []
    /// The number of requests in flight that the peer accepts.
    var requestLimit: Int = Self.maxRequests
    /// The sizes of unanswered requests. Cancelled ones keep their slot while they may still occupy the connection.
    var sentRequests: [UInt64: Int] = [:]
    /// The cancelled ones among them, oldest first, with the end of their `cancelGrace`.
    var cancelled: Deque<(ticket: UInt64, expiry: Instant)> = []
    /// The type that this node has sent under each default name.
    var sentNames: [String: MessageName] = [:]

    /// The bytes of the peer's messages in the inbox.
    var unreadBytes: Int = 0
    /// The bytes that were read, but not yet returned to the peer as credit.
    var readBytes: Int = 0

    /// Whether both sides have sent their first Credit.
    var isEstablished: Bool { hasPeerOpened && opensAt == nil }

    /// Returns a message's wire form.
    ///
    /// - Throws: `coding` if the peer couldn't distinguish it from another type.
    mutating func envelope(for message: PreparedMessage) throws(MessageError) -> Envelope {
        let name = message.name
        guard name.isDefault else { return message.envelope }
        if let other = sentNames[name.text], other != name { throw .coding(name.conflict(with: other)) }
        sentNames[name.text] = name
        return message.envelope
    }

    /// Sends the one-way messages that credit and `budget` allow, and discards abandoned ones at the front of the queue.
    mutating func sendMessages(
        _ budget: inout UploadAllowance, _ pending: inout PendingOperations, _ node: inout Context
    ) {
        while let ticket = queuedSends.first {
            if case .send(let message, _, _) = pending[ticket] {
                guard sendCredit > 0, budget.take(message.value.byteCount + Envelope.overhead) else { return }
                do {
                    let envelope = try envelope(for: message)
                    sendCredit -= envelope.cost
                    node.send(MessageFrame(.message(envelope)), to: peer)
                    pending.succeed(ticket, .init(), &node)
                } catch {
                    pending.fail(ticket, error, &node)
                }
            }
            queuedSends.removeFirst()
        }
    }

    /// Sends the requests that have a slot, and discards abandoned ones at the front of the queue.
    mutating func sendRequests(_ pending: inout PendingOperations, _ node: inout Context) {
        while let ticket = queuedRequests.first {
            if case .request(let message, _, _) = pending[ticket] {
                guard hasFreeSlot || reclaimSlots(&pending, &node) else { return }
                do throws(MessageError) {
                    let envelope = try envelope(for: message)
                    sentRequests[ticket] = envelope.cost
                    node.send(MessageFrame(.request(id: ticket, envelope)), to: peer)
                } catch {
                    pending.fail(ticket, error, &node)
                }
            }
            queuedRequests.removeFirst()
        }
    }

    private var hasFreeSlot: Bool {
        sentRequests.count < requestLimit && sentRequests.values.reduce(0, +) < Self.maxRequestBytes
    }

    /// Forgets the cancelled requests that have left the connection, and returns whether a slot is free then.
    ///
    /// The peer reads each Cancel before any later request, so its limit holds whether or not it has responded.
    private mutating func reclaimSlots(_ pending: inout PendingOperations, _ node: inout Context) -> Bool {
        while let (ticket, expiry) = cancelled.first, expiry <= node.now, !node.isTransferring(with: peer) {
            cancelled.removeFirst()
            sentRequests[ticket] = nil
        }
        if hasFreeSlot { return true }
        if let expiry = cancelled.first?.expiry {
            pending.retry(at: expiry > node.now ? expiry : node.now + Self.cancelGrace, &node)
        }
        return false
    }

    /// Cancels a request at the peer, if it was sent and is unanswered.
    mutating func cancel(_ ticket: UInt64, _ node: inout Context) {
        guard sentRequests[ticket] != nil else { return }
        cancelled.append((ticket, node.now + Self.cancelGrace))
        node.send(MessageFrame(.cancel(id: ticket)), to: peer)
    }

    /// Frees the slot of a request that has got its response. Returns false if it had none.
    mutating func answered(_ ticket: UInt64) -> Bool {
        cancelled.removeAll { $0.ticket == ticket }
        return sentRequests.removeValue(forKey: ticket) != nil
    }

    /// Records that messages have left the inbox. Returns credit in batches, or at once if the sender has run out.
    mutating func consumed(_ bytes: Int, _ node: inout Context) {
        unreadBytes -= bytes
        readBytes += bytes
        guard readBytes > 0, readBytes >= Self.window / 4 || unreadBytes + readBytes >= Self.window else { return }
        node.send(MessageFrame(.credit(UInt64(readBytes))), to: peer)
        readBytes = 0
    }
}
