public import StarlingNodeRecord
public import StarlingPrimitives

/// An action that a host requests from the node.
///
/// - Parameter Event: the host's type of event; `any Sendable` where the node has hosts of any type.
public enum HostEffect<Event: Sendable>: Sendable {
    /// Sends an encoded and compressed message on the connection.
    case send(ConnectionID, OutboundMessage)
    /// Asks for `HostCall.writable` as soon as the connection takes more messages of the capability at this index.
    case awaitWritable(ConnectionID, index: Int)
    /// Closes the connection for all capabilities, with this reason in the Disconnect message.
    case disconnect(ConnectionID, DisconnectReason)
    /// Completes the session's handshake. `isBehind` is true if the peer reported that it is far behind.
    case openSession(ConnectionID, isBehind: Bool)
    /// Records a failed handshake, with a short label for metrics and a human-readable reason. A separate `disconnect`
    /// closes the connection.
    case sessionRefused(ConnectionID, label: String, reason: String)
    /// Stops reading from the peer until `resume`.
    case pause(ConnectionID)
    /// Resumes reading from the peer after `pause`.
    case resume(ConnectionID)
    /// Reports the peer's offence to the peer book, which may close the connection.
    case offence(ConnectionID, Offence)
    /// Credits the peer with a merit. `bytes` is the response size, and `latency` the time from request to response.
    case credit(ConnectionID, Merit, bytes: Int, latency: Duration?)
    /// Runs a job. The host receives `jobCompleted` when it finishes.
    case run(Job)
    /// Runs a job that builds a response, as soon as the upload budget allows.
    case serve(ServingJob)
    /// Records that a message was sent to fewer peers than intended because the upload budget was exhausted.
    case heldBack
    /// Subscribes, unsubscribes, publishes or reports a validation result in topic gossip.
    case topic(TopicRequest)
    /// Sets an entry of the node's own record (ENR).
    case recordEntry(String, rlp: [UInt8])
    /// Sends a discv5 TALKREQ. The host then receives `talkEnded` with the same ticket.
    case talk(NodeContact, protocolName: String, message: [UInt8], ticket: UInt64)
    /// Sends the response to the `TalkRequest` with this number.
    case talkResponse(number: UInt64, message: [UInt8])
    /// Sets the filter for dial candidates.
    case candidateFilter(any CandidateFilter)
    /// Adds a static peer, to which the node stays connected regardless of the peer limit.
    case keepPeer(NodeContact)
    /// Removes a static peer: disconnects it, and removes it from the trusted nodes and dial candidates.
    case dropPeer(NodeID)
    /// Adds nodes that a peer has advertised to the dial candidates, as unverified addresses.
    case heard([NodeContact], from: ConnectionID)
    /// Reports whether the host is syncing, and whether the sync has stalled.
    case progress(HostProgress)
    /// Reports how far a peer's clock is ahead of this node's.
    case clockDifference(ConnectionID, Duration)
    /// Delivers the reply to a command.
    case reply(Reply)
    /// Emits an event to the application.
    case event(Event)
}

/// The progress of a host that fetches data from peers.
public struct HostProgress: Hashable, Sendable {
    /// Whether the host is fetching missing data, so that peers may be ahead of this node.
    public var isSyncing: Bool
    /// Whether progress has stalled although peers claim to have more data. The peer book then tries other peers.
    public var isHeldUp: Bool
    /// Whether new blocks come from peers. Under proof of stake they come from the consensus client.
    package var expectsDeliveries: Bool = true
    /// The peers that can't serve the current sync stage. The peer book may replace them, without a penalty.
    package var unhelpfulPeers: Set<ConnectionID> = []
    /// A capability that new connections must not agree on, because the chain or the sync needs an older version.
    package var withheld: CapabilityName?

    /// Creates a progress report, which a host passes to the node with `HostEffect.progress`.
    public init(isSyncing: Bool, isHeldUp: Bool) {
        self.isSyncing = isSyncing
        self.isHeldUp = isHeldUp
    }
}

extension HostEffect {
    /// The same effect with its event erased to `any Sendable`, for a node whose hosts have different event types.
    @inlinable
    public var erased: HostEffect<any Sendable> { map { $0 } }

    /// Returns the same effect, with its event converted by the closure.
    @inlinable
    public func map<Other: Sendable>(_ event: (Event) -> Other) -> HostEffect<Other> {
        switch self {
        case .send(let id, let message): .send(id, message)
        case .awaitWritable(let id, let index): .awaitWritable(id, index: index)
        case .disconnect(let id, let reason): .disconnect(id, reason)
        case .openSession(let id, let isBehind): .openSession(id, isBehind: isBehind)
        case .sessionRefused(let id, let label, let reason): .sessionRefused(id, label: label, reason: reason)
        case .pause(let id): .pause(id)
        case .resume(let id): .resume(id)
        case .offence(let id, let offence): .offence(id, offence)
        case .credit(let id, let merit, let bytes, let latency): .credit(id, merit, bytes: bytes, latency: latency)
        case .run(let job): .run(job)
        case .serve(let job): .serve(job)
        case .heldBack: .heldBack
        case .topic(let request): .topic(request)
        case .recordEntry(let key, let rlp): .recordEntry(key, rlp: rlp)
        case .talk(let contact, let name, let message, let ticket):
            .talk(contact, protocolName: name, message: message, ticket: ticket)
        case .talkResponse(let number, let message): .talkResponse(number: number, message: message)
        case .candidateFilter(let filter): .candidateFilter(filter)
        case .keepPeer(let contact): .keepPeer(contact)
        case .dropPeer(let id): .dropPeer(id)
        case .heard(let contacts, let id): .heard(contacts, from: id)
        case .progress(let progress): .progress(progress)
        case .clockDifference(let id, let difference): .clockDifference(id, difference)
        case .reply(let reply): .reply(reply)
        case .event(let value): .event(event(value))
        }
    }
}
