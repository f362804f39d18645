import StarlingDevP2P
import StarlingSansIO

/// The state of a peer in a mesh, at its slot of the mesh's list.
struct MeshPeer: Sendable {
    /// Nil if the slot is free.
    var connection: ConnectionID?
    /// Identifies the node, also after it has reconnected.
    var identity: UInt64 = 0
    var isOutbound = false
    /// Counts broken promises and breaches of the protocol; decays.
    var penalty = 0.0
    /// The number of pending requests to the peer, counted in messages.
    var wanted = 0
    // Counted since the last heartbeat:
    var haves = 0
    var haveIDs = 0
    var wantIDs = 0
    var servedBytes = 0
    var dontWantIDs = 0

    /// Whether a heartbeat would change nothing here.
    var isAtRest: Bool {
        penalty == 0 && haves == 0 && haveIDs == 0 && wantIDs == 0 && servedBytes == 0 && dontWantIDs == 0
    }

    mutating func beginBeat(_ limits: TopicLimits) {
        penalty = (penalty * limits.penaltyDecay).vanishing
        (haves, haveIDs, wantIDs, servedBytes, dontWantIDs) = (0, 0, 0, 0, 0)
    }
}

/// A peer's score counters and backoff in one topic.
struct TopicStanding: Sendable {
    /// Messages that it delivered first; decays.
    var firstDeliveries = 0.0
    /// Messages that this node had to request, which the peer didn't deliver although it was in the mesh; decays.
    var meshFailures = 0.0
    /// Messages that the topic's owner rejected; decays.
    var invalid = 0.0
    /// When it joined the mesh; nil if it isn't in the mesh.
    var graftedAt: Instant?
    /// When it left the mesh.
    var prunedAt: Instant?
    var backoffUntil: Instant?
    /// The end of the backoff that this node has imposed with its own prunes. Only a breach of this one is an offence.
    var demandedUntil: Instant?

    mutating func beginBeat(_ limits: TopicLimits) {
        firstDeliveries = (firstDeliveries * limits.firstDeliveryDecay).vanishing
        meshFailures = (meshFailures * limits.meshFailureDecay).vanishing
        invalid = (invalid * limits.invalidDecay).vanishing
    }

    func isBackedOff(_ now: Instant) -> Bool { backoffUntil.map { $0 > now } ?? false }
}

extension Double {
    /// Zero if the value is negligible (gossipsub's DecayToZero).
    fileprivate var vanishing: Double { self < 0.01 ? 0 : self }
}

/// A topic of this node.
struct MeshTopic: Sendable {
    /// Peers that are subscribed to the topic.
    var subscribers = PeerSet()
    /// The mesh neighbours: they exchange all messages in full.
    var mesh = PeerSet()
    /// The standing of each peer, indexed by its slot.
    var standings: [TopicStanding] = []

    func standing(_ slot: Int) -> TopicStanding {
        standings.indices.contains(slot) ? standings[slot] : TopicStanding()
    }

    mutating func change(_ slot: Int, _ body: (inout TopicStanding) -> Void) {
        while standings.count <= slot { standings.append(TopicStanding()) }
        body(&standings[slot])
    }
}
