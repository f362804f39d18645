public import StarlingNodeRecord

/// A devp2p subprotocol: its state and its event handlers. Conform to this protocol to write your own.
///
/// One instance serves all peers of a node. Calls are serialized and must not block. Take time and randomness only from
/// the context, so that simulations are deterministic. All handlers except `received` have an empty default
/// implementation.
///
/// The host decodes payloads. A payload that `Message` fails to decode never reaches the capability, and the peer is
/// penalized for it.
public protocol Capability: EventSource {
    /// The messages of the capability.
    associatedtype Message: VersionedMessage
    /// The result type of the capability's jobs.
    associatedtype JobResult: Sendable = Never
    /// The type of the commands that the application can send to the capability.
    associatedtype Command: Sendable = Never

    /// The name and version advertised in Hello. For a capability with several versions, this is the newest.
    static var name: CapabilityName { get }

    /// The supported versions, in ascending order. Defaults to the version of `name`. Each peer uses the highest
    /// version that both sides support (`Peer.version`). If empty, the capability is not negotiated and has no peers.
    static var versions: [UInt64] { get }

    /// The per-peer limits on inbound messages.
    static var limits: IngressLimits { get }

    /// Whether a session begins with this capability's own handshake. If so, the peer gets a slot and becomes visible
    /// to other capabilities only after `openSession`.
    static var hasHandshake: Bool { get }

    /// The discv5 TALKREQ protocols that this capability serves. They need no RLPx connection. Empty by default.
    static var talkProtocols: [String] { get }

    /// The descriptors to negotiate, one per version, in ascending order. The default is derived from `name`,
    /// `versions`, `limits` and the message ids; implement it if these are known only at run time.
    var descriptors: [CapabilityDescriptor] { get }

    /// Custom metrics, in addition to the message counts that the node keeps. Read on the node's home loop for each
    /// snapshot, so it must be cheap.
    var namedMetrics: [NamedMetric] { get }

    /// Called when the node has started, before any peer connects.
    mutating func started(_ node: inout CapabilityContext<Self>)

    /// Called when a peer that shares this capability has connected. The peer is already in `node.peers`.
    mutating func peerJoined(_ peer: Peer, _ node: inout CapabilityContext<Self>)

    /// Called when this capability's handshake is complete and the peer has a slot. Requires `hasHandshake`.
    mutating func sessionOpened(_ peer: Peer, _ node: inout CapabilityContext<Self>)

    /// Called for each decoded message from a joined peer.
    mutating func received(_ message: Message, from peer: Peer, _ node: inout CapabilityContext<Self>)

    /// Called once for each `peerJoined`, when the peer has disconnected. It is no longer in `node.peers`.
    mutating func peerLeft(_ peer: Peer, _ node: inout CapabilityContext<Self>)

    /// Called when a peer takes more messages, after `node.canSend` has returned false for it.
    mutating func peerWritable(_ peer: Peer, _ node: inout CapabilityContext<Self>)

    /// Called when `node.deadline` is reached. The deadline is reset to nil before the call.
    mutating func deadlineReached(_ node: inout CapabilityContext<Self>)

    /// Called with the result of a job started by `node.run` or `node.serve`.
    mutating func jobCompleted(_ result: JobResult, _ node: inout CapabilityContext<Self>)

    /// Validates a message on a subscribed topic. The node forwards the message if the verdict is `accept`, whether
    /// returned here or reported later with `judge`.
    mutating func topicMessage(_ message: TopicMessage, _ node: inout CapabilityContext<Self>) -> TopicVerdict

    /// Called when a subscribed topic's neighbours change, when it lags or is congested, and when a request for a topic fails.
    mutating func topicEvent(_ event: TopicEvent, _ node: inout CapabilityContext<Self>)

    /// Called when discovery finds a node, or a newer record of it. The node may never become a peer.
    mutating func nodeFound(_ contact: NodeContact, _ node: inout CapabilityContext<Self>)

    /// Handles a TALKREQ for one of `talkProtocols`. Returns the response, of at most about 1,100 bytes.
    mutating func talkRequested(_ request: TalkRequest, _ node: inout CapabilityContext<Self>) -> [UInt8]

    /// Called with the response to the `node.talk` request with this ticket, or with nil if it timed out.
    mutating func talkEnded(ticket: UInt64, _ response: [UInt8]?, _ node: inout CapabilityContext<Self>)

    /// Called for each command from the application.
    mutating func commandReceived(_ command: Command, _ node: inout CapabilityContext<Self>)

    /// Called when the system clock was adjusted, so that `node.unixTime` has jumped.
    mutating func clockSet(_ node: inout CapabilityContext<Self>)

    /// Called before the node stops, while its peers are still connected.
    mutating func stopping(_ node: inout CapabilityContext<Self>)
}

extension Capability {
    public static var versions: [UInt64] { [name.version] }
    public static var limits: IngressLimits { .standard }
    public static var hasHandshake: Bool { false }
    public static var talkProtocols: [String] { [] }

    /// The descriptors that connections negotiate.
    public static var descriptors: [CapabilityDescriptor] {
        versions.map {
            CapabilityDescriptor(
                name: CapabilityName(name.name, version: $0), messageCount: Message.messageCount(version: $0),
                limits: limits)
        }
    }

    public var descriptors: [CapabilityDescriptor] { Self.descriptors }
    public var namedMetrics: [NamedMetric] { [] }

    public mutating func started(_ node: inout CapabilityContext<Self>) {}
    public mutating func peerJoined(_ peer: Peer, _ node: inout CapabilityContext<Self>) {}
    public mutating func sessionOpened(_ peer: Peer, _ node: inout CapabilityContext<Self>) {}
    public mutating func peerLeft(_ peer: Peer, _ node: inout CapabilityContext<Self>) {}
    public mutating func peerWritable(_ peer: Peer, _ node: inout CapabilityContext<Self>) {}
    public mutating func deadlineReached(_ node: inout CapabilityContext<Self>) {}
    public mutating func jobCompleted(_ result: JobResult, _ node: inout CapabilityContext<Self>) {}
    public mutating func topicMessage(
        _ message: TopicMessage, _ node: inout CapabilityContext<Self>
    ) -> TopicVerdict { .ignore }
    public mutating func topicEvent(_ event: TopicEvent, _ node: inout CapabilityContext<Self>) {}
    public mutating func nodeFound(_ contact: NodeContact, _ node: inout CapabilityContext<Self>) {}
    public mutating func talkRequested(
        _ request: TalkRequest, _ node: inout CapabilityContext<Self>
    ) -> [UInt8] { [] }
    public mutating func talkEnded(
        ticket: UInt64, _ response: [UInt8]?, _ node: inout CapabilityContext<Self>
    ) {}
    public mutating func commandReceived(_ command: Command, _ node: inout CapabilityContext<Self>) {}
    public mutating func clockSet(_ node: inout CapabilityContext<Self>) {}
    public mutating func stopping(_ node: inout CapabilityContext<Self>) {}
}
