import DequeModule
import SansIO

/// The flow control state of one peer.
struct PeerSession: Sendable {
    /// The bytes of one-way messages that a peer may have unread. The last message may exceed it.
    static let window: Int = 1 << 20
    /// The maximum number of requests in flight in each direction.
    static let maxRequests: Int = 16

    struct IncomingRequest: Sendable {
        let id: UInt64
        let envelope: Envelope
        let arrival: Instant
    }

    /// Whether the peer's first Credit has arrived.
    var isOpen: Bool = false
    /// When to send this node's first Credit; nil once it is sent. Nothing else is sent before it.
    var opensAt: Instant?
    /// The bytes that this node may still send.
    var sendCredit: Int = 0
    /// The tickets of one-way messages that wait for credit.
    var queuedSends: Deque<UInt64> = []
    /// The tickets of requests that wait for a free slot.
    var queuedRequests: Deque<UInt64> = []
    /// The requests that the peer hasn't answered. Abandoned ones keep their slot, because they still occupy the connection.
    var sentRequests: Set<UInt64> = []

    /// The bytes of the peer's messages in the inbox.
    var unreadBytes: Int = 0
    /// The bytes that were read, but not yet returned to the peer as credit.
    var readBytes: Int = 0
    /// The peer's requests. The handler of the first one is running.
    var incomingRequests: Deque<IncomingRequest> = []
}
