public import DevP2P
public import PeerBook
public import Primitives

/// An event of a node, for programs and for the log.
///
/// Each host emits events of its own type, which `event(of:)` returns.
public enum NodeEvent: Sendable {
    case peerConnected(Peer, capabilities: [CapabilityName])
    case peerDisconnected(Peer, CloseCause)
    /// A connection ended before it became a peer, or was refused.
    case connectionRefused(Endpoint, reason: String)
    /// A peer was penalized for breaking a protocol rule. Offences that the peer book excuses are not reported.
    case offence(Peer, Offence)
    /// A decision of the peer book, with its reason.
    case peerBook(PeerEvent)
    /// A capability has emitted a value of its `Event` type, which `event(of:)` returns. If a host has several
    /// capabilities, the name is that of the first.
    case capability(CapabilityName, any Sendable)
    /// A program outside the node has begun or stopped serving a capability.
    case sidecar(CapabilityName, isAttached: Bool)
    /// Stored records of peers, or of node lists, can't be read or written. The text names the record and the reason.
    case peersForgotten(String)
    /// The system clock was set forwards, or backwards if the value is negative.
    case clockSet(by: Duration)
    /// This node's clock is behind the clocks of others by this duration, or ahead of them if it is negative. The
    /// value is the median of this number of subnets. Most likely this node's clock is wrong.
    case clockDiffers(by: Duration, subnets: Int)
    /// There are no file descriptors left for connections; `limit` is the maximum of the process. For a while, no
    /// connections are accepted or dialed.
    case descriptorsLacking(limit: Int)
    /// A host name has no address. The text is the reason, and `again` the time until the next lookup.
    case nameNotFound(String, again: Duration)
}

extension NodeEvent {
    /// The event of a capability or host, with its type; nil for all other events.
    ///
    ///     if let decision = event.event(of: RoundRobin.self) { … }
    public func event<Source: EventSource>(of source: Source.Type) -> Source.Event? {
        guard case .capability(Source.eventName, let event) = self else { return nil }
        // This is the only cast of events. All events of a node are one ordered stream, whose type can't list those
        // of all hosts. Only `Source` emits events with this name.
        return event as? Source.Event
    }
}
