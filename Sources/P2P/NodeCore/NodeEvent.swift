public import StarlingDevP2P
package import StarlingNAT
public import StarlingPeerBook
public import StarlingPrimitives
import StarlingTopics

/// An event that a node emits, for applications and logging.
///
/// Each host emits events of its own type, which `event(of:)` returns.
public enum NodeEvent: Sendable {
    /// A peer completed its handshakes and was given a slot. `capabilities` lists those that both nodes share.
    case peerConnected(Peer, capabilities: [CapabilityName])
    /// A peer's connection closed. Emitted only for connections that were reported by `peerConnected`.
    case peerDisconnected(Peer, CloseCause)
    /// A connection ended before it became a peer, or was refused.
    case connectionRefused(Endpoint, reason: String)
    /// A peer was penalized for breaking a protocol rule. Offences that the peer book excuses are not reported.
    case offence(Peer, Offence)
    /// A decision of the peer book, with its reason.
    case peerBook(PeerEvent)
    /// A capability emitted a value of its `Event` type; use `event(of:)` to read it. For a host with several
    /// capabilities, the name is that of the first.
    case capability(CapabilityName, any Sendable)
    /// An external plugin (sidecar) started or stopped serving a capability.
    case sidecar(CapabilityName, isAttached: Bool)
    /// Stored peers, node lists or revocations can't be read or written. The message names the record and the cause.
    case peersForgotten(String)
    /// The system clock was set forwards, or backwards if the value is negative.
    case clockSet(by: Duration)
    /// The local clock is behind other nodes' clocks by this duration, or ahead if it is negative. The value is the
    /// median over `subnets` subnets, so the local clock is most likely wrong.
    case clockDiffers(by: Duration, subnets: Int)
    /// The process ran out of file descriptors; `limit` is its maximum. The node temporarily stops accepting and
    /// dialing connections.
    case descriptorsLacking(limit: Int)
    /// A host name didn't resolve. The string gives the cause, and `again` is the delay until the next lookup.
    case nameNotFound(String, again: Duration)
}

extension NodeEvent {
    package init(_ event: ReachEvent) { self = .capability(ReachCapability.name, event) }

    package init(_ event: TopicEvent) { self = .capability(Topics2Capability.name, event) }

    /// The `lagged` or `refused` event of any capability's topic; nil for other events.
    public var topicEvent: TopicEvent? {
        if case .capability(_, let payload) = self { payload as? TopicEvent } else { nil }
    }

    package var ofReach: ReachEvent? {
        if case .capability(ReachCapability.name, let payload) = self { payload as? ReachEvent } else { nil }
    }

    /// Returns the typed event if `source` emitted it, and nil otherwise.
    ///
    ///     if let decision = event.event(of: RoundRobin.self) { … }
    public func event<Source: EventSource>(of source: Source.Type) -> Source.Event? {
        if case .capability(Source.eventName, let payload) = self { payload as? Source.Event } else { nil }
    }
}
