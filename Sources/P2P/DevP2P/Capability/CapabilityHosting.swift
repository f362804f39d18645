public import StarlingSansIO

/// A host: the object through which the node calls capabilities.
///
/// A host contains one capability of any type (`CapabilityHost`), or several that share state.
public protocol CapabilityHosting: Sendable {
    /// The index of the first of `descriptors` in the node's list of capabilities; the others follow it. The node sets
    /// it when the host is registered.
    var index: Int { get set }

    /// One descriptor for each version of each capability that is negotiated with peers.
    var descriptors: [CapabilityDescriptor] { get }

    /// The name under which the node publishes the host's events. Defaults to the name of the first descriptor, so a
    /// host without descriptors should implement it.
    var eventName: CapabilityName { get }

    /// The number of joined peers for each of `descriptors`.
    var peerCounts: [Int] { get }

    /// The message counts for each of `descriptors`.
    var metrics: [CapabilityMetrics] { get }

    /// The custom metrics of the host's capabilities.
    var namedMetrics: [NamedMetric] { get }

    /// The host's contribution to a node snapshot, or nil for none. Applications look it up by its type, so use a
    /// dedicated one. Read on the node's home loop, so it must take at most O(peers).
    var snapshotPart: (any Sendable)? { get }

    /// When to call `deadlineReached` next; nil for never.
    var deadline: Instant? { get }

    /// Whether a session begins with a handshake of the capability at this index of the node's list.
    func hasHandshake(at index: Int) -> Bool

    /// The purpose of an incoming message of the capability at this index.
    func use(of id: UInt8, at index: Int) -> MessageUse

    /// Whether this host handles commands for the capability with this name.
    func takesCommands(of name: CapabilityName) -> Bool

    /// Whether this host handles discv5 TALKREQ messages of this protocol.
    func answersTalk(of protocolName: String) -> Bool

    /// Counts a message that is sent to one peer.
    mutating func sent(_ message: OutboundMessage)

    /// Handles an event of one of the host's topics. The default ignores it.
    mutating func topicEvent(_ event: TopicEvent, _ node: inout HostContext<any Sendable>)

    /// Handles one call and appends its effects to the context.
    mutating func take(_ call: HostCall, _ node: inout HostContext<any Sendable>)
}

extension CapabilityHosting {
    public var eventName: CapabilityName { descriptors.first?.name ?? CapabilityName("host", version: 0) }
    public var namedMetrics: [NamedMetric] { [] }
    public var snapshotPart: (any Sendable)? { nil }
    public mutating func topicEvent(_ event: TopicEvent, _ node: inout HostContext<any Sendable>) {}
    public func answersTalk(of protocolName: String) -> Bool { false }
}
