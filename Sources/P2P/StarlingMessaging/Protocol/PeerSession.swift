import DequeModule
import DevP2P
import SansIO

/// One peer's negotiated version, the flow control of one-way messages, and this node's requests.
struct PeerSession: Sendable {
    typealias Context = MessageProtocol.Context

    /// The bytes of one-way messages that a peer may have unread. The last message may exceed it.
    static let window: Int = 1 << 20
    /// The number of requests in flight that every peer accepts.
    static let maxRequests: Int = 16
    /// Requests wait above this many bytes in flight, so that 16 full responses fit in the connection's output too.
    static let maxRequestBytes: Int = 4 << 20

    let peer: Peer
    /// When to send this node's first Credit; nil once it is sent. No operation starts before it.
    var opensAt: Instant?
    /// The negotiated version; nil until the peer's first Credit arrives.
    var version: UInt64?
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
    /// The sizes of unanswered requests. Abandoned ones keep their slot, because they still occupy the connection.
    var sentRequests: [UInt64: Int] = [:]
    /// The type that this node has sent under each default name.
    var sentNames: [String: MessageName] = [:]
    /// For each unqualified name, the qualified name of the first type that this node has sent with it. Only that
    /// type's messages carry an alias.
    var aliasOwners: [String: String] = [:]

    /// The bytes of the peer's messages in the inbox.
    var unreadBytes: Int = 0
    /// The bytes that were read, but not yet returned to the peer as credit.
    var readBytes: Int = 0

    /// Whether both sides have sent their first Credit.
    var isEstablished: Bool { version != nil && opensAt == nil }
    /// Whether the peer hasn't announced version 2.
    var isLegacy: Bool { (version ?? 1) < 2 }

    /// Returns a message in the peer's version.
    ///
    /// - Throws: `coding` if the peer couldn't distinguish it from another type, or would decode another value.
    mutating func envelope(for message: PreparedMessage) throws(MessageError) -> Envelope {
        var envelope = try message.envelope(isLegacy: isLegacy)
        guard !message.name.isExplicit else { return envelope }
        if let other = sentNames[envelope.name], other != message.name {
            throw .coding(message.name.conflict(with: other, over: envelope.name))
        }
        sentNames[envelope.name] = message.name
        if let owner = aliasOwners[message.name.legacy] {
            if owner != envelope.name { envelope.alias = nil }
        } else {
            aliasOwners[message.name.legacy] = envelope.name
        }
        return envelope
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
    mutating func sendRequests(_ handlers: HandlerTable, _ pending: inout PendingOperations, _ node: inout Context) {
        while let ticket = queuedRequests.first {
            if case .request(let message, _, _) = pending[ticket] {
                guard sentRequests.count < requestLimit, sentRequests.values.reduce(0, +) < Self.maxRequestBytes
                else { return }
                do throws(MessageError) {
                    // A version 1 peer can't have handlers for two types with this unqualified name, so it may run the
                    // wrong one.
                    if isLegacy, let conflict = handlers.legacyConflict(over: message.name.legacy) {
                        throw .coding(conflict)
                    }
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

    /// Records that messages have left the inbox. Returns credit in batches, or at once if the sender has run out.
    mutating func consumed(_ bytes: Int, _ node: inout Context) {
        unreadBytes -= bytes
        readBytes += bytes
        guard readBytes > 0, readBytes >= Self.window / 4 || unreadBytes + readBytes >= Self.window else { return }
        node.send(MessageFrame(.credit(UInt64(readBytes))), to: peer)
        readBytes = 0
    }
}
