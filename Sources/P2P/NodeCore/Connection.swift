import DevP2P
import EthCrypto
import Primitives
import SansIO

/// The state of a TCP connection.
struct Connection: Sendable {
    let endpoint: Endpoint
    let isInbound: Bool
    let since: Instant
    /// Whether it counts as inbound although this node sought it: by hole punching or through a relay.
    var isIntroduced: Bool = false
    /// The peer's public key, once the RLPx handshake is done.
    var key: PublicKey?
    /// The result of the exchange of Hello messages.
    var hello: PeerHello?
    /// The session that is being opened; nil before Hello, and once the session is open.
    var session: PendingSession?
    /// The peer, once its session is open and it has a slot.
    var peer: Peer?
    /// The responses that wait until the peer has read the earlier ones.
    var owed: [(host: HostID, job: ServingJob)] = []
    /// The limit for requests of an ignored peer.
    var requestBudget: TokenBucket?
    /// Whether a Disconnect was sent. All further messages of the peer are dropped.
    var isClosing = false

    var isEstablished: Bool { peer != nil && !isClosing }

    /// Returns the peer whose Hello has just arrived.
    func makePeer(
        _ id: ConnectionID, _ key: PublicKey, _ hello: PeerHello, isConfigured: Bool, _ node: NodeConfiguration,
        now: Instant
    ) -> Peer {
        var traits: PeerTraits = PeerTraits()
        (traits.isConfigured, traits.isPrivate) = (isConfigured, node.privatePeers.contains(key))
        (traits.isInitiator, traits.timeoutScale) = (!isInbound || isIntroduced, node.timeoutScale)
        // A dial includes the TCP handshake.
        traits.roundTrip = (now - since) / (isInbound ? 1 : 2)
        var peer: Peer = Peer(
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
            var budget: TokenBucket = requestBudget ?? TokenBucket(burst: 2, perSecond: 0.5, now: now)
            defer { requestBudget = budget }
            return budget.take(now: now)
        case .other: return true
        }
    }
}

// These are asked for each message.
extension [ConnectionID: Connection] {
    /// Whether the connection is there, and no Disconnect was sent.
    func isOpen(_ id: ConnectionID) -> Bool { index(forKey: id).map { !values[$0].isClosing } ?? false }

    /// Whether the session of the connection is being opened.
    func isOpening(_ id: ConnectionID) -> Bool { index(forKey: id).map { values[$0].session != nil } ?? false }

    /// Whether the session is open, and no Disconnect was sent.
    func isEstablished(_ id: ConnectionID) -> Bool { index(forKey: id).map { values[$0].isEstablished } ?? false }

    /// The node at the connection, once its session is open.
    func member(_ id: ConnectionID) -> NodeID? { index(forKey: id).flatMap { values[$0].peer?.id } }
}

/// A session that waits for admission, or for the handshake of a capability. The other capabilities don't know the
/// peer yet, so messages to them are kept until they do.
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

    /// Records the peer's admission. Removes and returns the messages that were kept so far.
    mutating func admit() -> [Message] {
        defer { (messages, bytes, isAdmitted) = ([], 0, true) }
        return messages
    }

    /// Keeps a message. Returns false if there are too many.
    mutating func keep(_ message: Message) -> Bool {
        bytes += message.payload.count
        guard messages.count < Self.maxMessages, bytes <= Self.maxBytes else { return false }
        messages.append(message)
        return true
    }
}
