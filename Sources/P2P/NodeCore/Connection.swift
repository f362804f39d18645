import StarlingDevP2P
import StarlingEthCrypto
import StarlingPrimitives
import StarlingSansIO

/// The state of a TCP connection.
struct Connection: Sendable {
    let endpoint: Endpoint
    let isInbound: Bool
    let since: Instant
    /// Whether it counts as inbound although this node initiated it, by hole punching or through a relay.
    var isIntroduced: Bool = false
    /// The peer's public key, once the RLPx handshake is done.
    var key: PublicKey?
    var hello: PeerHello?
    /// The session that is being opened; nil before Hello, and once the session is open.
    var session: PendingSession?
    /// The peer, once its session is open and it has a slot.
    var peer: Peer?
    /// The rate limit for an ignored peer's requests.
    var requestBudget: TokenBucket?
    /// Whether a Disconnect was sent. All further messages of the peer are dropped.
    var isClosing = false

    var isEstablished: Bool { peer != nil && !isClosing }

    /// Returns the peer whose Hello has just arrived.
    func makePeer(
        _ id: ConnectionID, _ key: PublicKey, _ hello: PeerHello, isConfigured: Bool, _ node: NodeConfiguration,
        now: Instant
    ) -> Peer {
        var traits = PeerTraits()
        (traits.isConfigured, traits.isPrivate) = (isConfigured, node.privatePeers.contains(key))
        (traits.isInitiator, traits.timeoutScale) = (!isInbound || isIntroduced, node.timeoutScale)
        // A dial includes the TCP handshake.
        traits.roundTrip = (now - since) / (isInbound ? 1 : 2)
        traits.offered = hello.capabilities
        var peer = Peer(
            connection: id, id: key.nodeID, publicKey: key, isInbound: isInbound, clientID: hello.clientID,
            endpoint: endpoint)
        peer.traits = traits
        return peer
    }

    /// Decides whether a message of an ignored peer is handled: no gossip, and one request every two seconds.
    /// Responses are handled, so that the chain can still be fetched from the peer.
    mutating func admitsWhileIgnored(_ use: MessageUse, now: Instant) -> Bool {
        switch use {
        case .gossip: return false
        case .request:
            var budget = requestBudget ?? TokenBucket(burst: 2, perSecond: 0.5, now: now)
            defer { requestBudget = budget }
            return budget.take(now: now)
        case .other: return true
        }
    }
}

// These run for each message, so they avoid copying the connection.
extension [ConnectionID: Connection] {
    /// Whether the connection exists, and no Disconnect was sent.
    func isOpen(_ id: ConnectionID) -> Bool { index(forKey: id).map { !values[$0].isClosing } ?? false }

    /// Whether the session of the connection is being opened.
    func isOpening(_ id: ConnectionID) -> Bool { index(forKey: id).map { values[$0].session != nil } ?? false }

    /// Whether the session is open, and no Disconnect was sent.
    func isEstablished(_ id: ConnectionID) -> Bool { index(forKey: id).map { values[$0].isEstablished } ?? false }

    /// The peer's node ID, once its session is open.
    func peerID(_ id: ConnectionID) -> NodeID? { index(forKey: id).flatMap { values[$0].peer?.id } }
}

/// A session that awaits admission or a capability's handshake. Messages for the other capabilities are buffered until
/// those are notified of the peer.
struct PendingSession: Sendable {
    struct Message: Sendable {
        let capability: Int
        let id: UInt8
        let payload: [UInt8]
    }

    /// Low limits are enough: an honest peer sends its part of the handshake first.
    static let maxMessages = 32
    static let maxBytes = 64 << 10

    let peer: Peer
    private(set) var messages: [Message] = []
    private var bytes = 0
    /// Whether the peer has passed the admission gate, so that the capabilities with a handshake know it.
    private(set) var isAdmitted: Bool = false

    init(_ peer: Peer) { self.peer = peer }

    /// Records the peer's admission. Removes and returns the buffered messages.
    mutating func admit() -> [Message] {
        defer { (messages, bytes, isAdmitted) = ([], 0, true) }
        return messages
    }

    /// Buffers a message. Returns false if the buffer is full.
    mutating func enqueue(_ message: Message) -> Bool {
        bytes += message.payload.count
        guard messages.count < Self.maxMessages, bytes <= Self.maxBytes else { return false }
        messages.append(message)
        return true
    }
}
