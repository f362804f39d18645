public import DevP2P
public import Primitives
public import SansIO

/// A decision of the peer book with its reason: for logs, metrics and the operator who asks why a node isn't a peer.
public enum PeerEvent: Hashable, Sendable {
    /// A node is worth a dial.
    case candidateAdded(NodeID)
    /// A node isn't worth a dial.
    case candidateRefused(NodeID, CandidateRefusal)
    /// A node is no longer a candidate.
    case candidateDropped(NodeID, CandidateLoss)
    /// A dial has begun.
    case dialing(NodeID, Endpoint, DialReason)
    /// A dial has reached nobody: TCP was refused or timed out.
    case dialFailed(Endpoint, NodeID?)
    /// A node isn't dialed until the given time.
    case backedOff(NodeID, DialFailure, until: Instant)
    /// An accepted connection was closed because of its address: at once, or after the key exchange had shown that it
    /// wasn't from a trusted or static node.
    case inboundRefused(Endpoint, InboundRefusal)
    /// A pending connection gave way to a newcomer, which would have been refused otherwise for the given reason.
    case evicted(Endpoint, NodeID?, for: InboundRefusal)
    /// A connection has ended before it was a peer.
    case handshakeEnded(Endpoint, NodeID?, isInbound: Bool, CloseCause)
    /// A connection was refused after its key exchange.
    case refused(NodeID, PeerRefusal)
    /// A node is a peer now.
    case connected(NodeID, isInbound: Bool)
    /// The handshake of a capability has failed, for instance because the node is on another chain. `label` is a token
    /// for counters, `reason` is for the operator.
    case sessionRefused(NodeID, label: String, reason: String)
    /// A peer is gone.
    case disconnected(NodeID, CloseCause)
    /// A node has committed an offence. `score` is its score after it.
    case offence(NodeID, Offence, score: Int)
    /// The gossip of a peer is dropped from now on, until its score has fallen.
    case ignored(NodeID, score: Int)
    /// A peer's score demands that it is disconnected, but the rule of judgement that has contributed most has used up
    /// its share of removals.
    case spared(NodeID, Offence, score: Int)
    /// A node is banned.
    case banned(NodeID, for: Offence, until: Instant)
    /// A subnet gets no slots for new nodes until its score has fallen.
    case subnetClosed(Subnet, score: Int)
    /// The operator wants the node: its offences are forgotten, and a ban ends. `score` was its score.
    case pardoned(NodeID, score: Int)
    /// A peer was disconnected so that others get its slot.
    case rotated(NodeID)
}

/// Why a node is no longer a candidate.
public enum CandidateLoss: Hashable, Sendable {
    /// A newer candidate has replaced it.
    case pushedOut
    /// Too many dials in a row have failed.
    case givenUp(failures: Int)
    /// The operator has removed it.
    case removed
}

/// Why a node is dialed.
public enum DialReason: String, CaseIterable, Hashable, Sendable {
    /// The operator wants it as a peer.
    case staticPeer
    /// The operator trusts it.
    case trustedPeer
    /// There is a free slot, and the node was one of the best peers of an earlier run.
    case anchor
    /// There is a free slot, and the node is a candidate.
    case discovered
}

/// Why an accepted connection is closed because of its address. None of these applies to a trusted or static node.
public enum InboundRefusal: String, CaseIterable, Hashable, Sendable {
    /// The host has connected less than 30 s ago.
    case throttled
    /// The maximum number of handshakes is under way.
    case tooManyPending
    /// The same for one address.
    case tooManyPendingFromAddress
    /// The subnet has the maximum number of connections.
    case subnetFull
    /// Several banned nodes were at the address.
    case addressBanned
}

/// Why a connection is refused after its key exchange.
public enum PeerRefusal: String, CaseIterable, Hashable, Sendable {
    /// The node has dialed itself.
    case isSelf
    /// The node is banned.
    case banned
    /// The node was disconnected for its score, which hasn't fallen far enough.
    case excluded
    /// The node's id carries too little proof of work.
    case insufficientWork
    /// The score of its subnet is too high for new nodes.
    case subnetClosed = "rangeClosed"
    /// All slots are taken.
    case tooManyPeers
    /// All slots for inbound peers are taken.
    case inboundSlotsFull
    /// The maximum number of sessions is being opened.
    case tooManyPendingSessions
    /// Another connection to the node stays.
    case alreadyConnected
    /// Another node than the dialed one has answered.
    case unexpectedIdentity
    /// The subnet has the maximum number of connections, which is lower for its score.
    case subnetFull

    /// What the peer is told.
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

/// What the owner of a peer book has to do.
package enum PeerBookEffect: Hashable, Sendable {
    /// Close a connection.
    case disconnect(ConnectionID, DisconnectReason)
    /// Find out whether a peer is still there.
    case demandAnswer(ConnectionID)
    /// Report a decision.
    case event(PeerEvent)
}
