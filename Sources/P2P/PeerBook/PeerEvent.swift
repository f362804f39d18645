public import StarlingDevP2P
public import StarlingPrimitives
public import StarlingSansIO

/// A peer management decision and its reason, for logs, metrics and diagnosing why a node isn't connected.
public enum PeerEvent: Hashable, Sendable {
    /// A node was added as a dial candidate.
    case candidateAdded(NodeID)
    /// A node was rejected as a dial candidate.
    case candidateRefused(NodeID, CandidateRefusal)
    /// A node was removed from the dial candidates.
    case candidateDropped(NodeID, CandidateLoss)
    /// An outbound connection attempt started.
    case dialing(NodeID, Endpoint, DialReason)
    /// A dial failed: the TCP connection was refused or timed out.
    case dialFailed(Endpoint, NodeID?)
    /// A node is in dial backoff until the given time.
    case backedOff(NodeID, DialFailure, until: Instant)
    /// An inbound connection was closed because of its address, either immediately or after the key exchange showed
    /// that it wasn't from a trusted or static node.
    case inboundRefused(Endpoint, InboundRefusal)
    /// A pending connection was evicted to admit a new one, which would otherwise have been refused for this reason.
    case evicted(Endpoint, NodeID?, for: InboundRefusal)
    /// A connection closed before it became a peer.
    case handshakeEnded(Endpoint, NodeID?, isInbound: Bool, CloseCause)
    /// A connection was refused after its key exchange.
    case refused(NodeID, PeerRefusal)
    /// A node became a peer.
    case connected(NodeID, isInbound: Bool)
    /// A capability's handshake failed, for example because the node is on another chain. `label` is a token for
    /// metrics, and `reason` is human-readable.
    case sessionRefused(NodeID, label: String, reason: String)
    /// A peer disconnected.
    case disconnected(NodeID, CloseCause)
    /// A node committed an offence. `score` is its updated score.
    case offence(NodeID, Offence, score: Int)
    /// A peer's gossip is dropped until its score decays.
    case ignored(NodeID, score: Int)
    /// A peer reached the disconnect threshold but was kept, because the subjective rule that contributed most to its
    /// score has exhausted its removal quota.
    case spared(NodeID, Offence, score: Int)
    /// A node is banned.
    case banned(NodeID, for: Offence, until: Instant)
    /// New nodes from a subnet are refused until its score decays.
    case subnetClosed(Subnet, score: Int)
    /// A node's offences and any ban were cleared, because the operator unbanned it or added it as a static or trusted
    /// peer. `score` is its previous score.
    case pardoned(NodeID, score: Int)
    /// A peer was disconnected to free its slot for other nodes.
    case rotated(NodeID)
}

/// The reason that a node was removed from the dial candidates.
public enum CandidateLoss: Hashable, Sendable {
    /// A newer candidate has replaced it.
    case pushedOut
    /// Its address was unverified, and no dial reached the node.
    case givenUp(failures: Int)
    /// The operator has removed it.
    case removed
}

/// The reason that a node is dialed.
public enum DialReason: String, CaseIterable, Hashable, Sendable {
    /// The node is a static peer.
    case staticPeer
    /// The node is a trusted peer.
    case trustedPeer
    /// There is a free slot, and the node was one of the best peers of an earlier run.
    case anchor
    /// There is a free slot, and the node is a candidate.
    case discovered
}

/// The reason that an inbound connection is refused because of its address. Trusted and static nodes are exempt.
public enum InboundRefusal: String, CaseIterable, Hashable, Sendable {
    /// The same address connected less than 30 seconds ago.
    case throttled
    /// The limit on pending inbound handshakes is reached.
    case tooManyPending
    /// The limit on pending inbound connections from one IP address is reached.
    case tooManyPendingFromAddress
    /// The subnet has the maximum number of connections.
    case subnetFull
    /// The IP address is banned, by the operator or because several banned nodes used it.
    case addressBanned
}

/// The reason that a connection is refused after its key exchange.
public enum PeerRefusal: String, CaseIterable, Hashable, Sendable {
    /// The node has dialed itself.
    case isSelf
    /// The node is banned.
    case banned
    /// The node was disconnected for its score, which hasn't yet decayed enough for it to reconnect.
    case excluded
    /// The node's id carries too little proof of work.
    case insufficientWork
    /// The score of its subnet is too high for new nodes.
    case subnetClosed = "rangeClosed"
    /// All slots are taken.
    case tooManyPeers
    /// All slots for inbound peers are taken.
    case inboundSlotsFull
    /// The limit on pending sessions is reached.
    case tooManyPendingSessions
    /// Another connection to the same node is kept instead.
    case alreadyConnected
    /// The remote node's identity differs from the one that was dialed.
    case unexpectedIdentity
    /// The subnet has reached its connection limit, which was lowered because of its score.
    case subnetFull

    /// The disconnect reason that is sent to the peer.
    public var reason: DisconnectReason {
        switch self {
        case .isSelf: .connectedToSelf
        case .banned, .excluded, .insufficientWork: .uselessPeer
        case .tooManyPeers, .inboundSlotsFull, .tooManyPendingSessions, .subnetFull, .subnetClosed: .tooManyPeers
        case .alreadyConnected: .alreadyConnected
        case .unexpectedIdentity: .unexpectedIdentity
        }
    }
}

/// An action that the owner of a peer book must perform.
package enum PeerBookEffect: Hashable, Sendable {
    /// Close a connection.
    case disconnect(ConnectionID, DisconnectReason)
    /// Check whether a peer is still alive.
    case demandAnswer(ConnectionID)
    /// Report a decision.
    case event(PeerEvent)
}
