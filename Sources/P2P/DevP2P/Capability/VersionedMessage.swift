public import StarlingRLP

/// The messages of a capability that has several versions: one type for all, whose encoding depends on the version
/// negotiated with the peer. A capability with one version uses `CapabilityMessage`.
///
/// Ids count from zero within the capability; their offset on the wire is negotiated with each peer.
public protocol VersionedMessage: Sendable {
    /// The number of message ids that a version reserves. Both sides must agree on it.
    static func messageCount(version: UInt64) -> UInt8

    /// The purpose of an incoming message with this id. The default is `other`.
    static func use(of id: UInt8) -> MessageUse

    /// The name of the messages with this id in metrics and traces, such as `Vote`. With the default, nil, they show the id.
    static func traceName(of id: UInt8) -> String?

    /// A short description for `starling trace`, which calls it off the node's event loop, and escapes and shortens the
    /// text. With the default, nil, the trace shows the payload's RLP structure.
    var traceSummary: String? { get }

    /// This message's id, below `messageCount`.
    var id: UInt8 { get }

    /// The priority of the message when messages wait for the link or an upload limit. The default is `relay`.
    var uploadClass: UploadClass { get }

    /// The stream of a message in the `relay` class; nil for none. A stream is a group of messages, numbered by the
    /// capability, that `endedStreams` can cancel while they wait for the upload budget.
    var stream: UInt64? { get }

    /// The streams that this message ends. Their messages that wait for the upload budget are dropped, and this message
    /// overtakes none that the connection has queued.
    var endedStreams: [UInt64] { get }

    /// Appends the payload, one RLP item, in the encoding of the given version.
    func encode(version: UInt64, into writer: inout RLPWriter)

    /// Decodes a payload that a peer has sent. The bytes are untrusted.
    init(id: UInt8, payload: ArraySlice<UInt8>, version: UInt64) throws(WireError)
}

extension VersionedMessage {
    public static func use(of id: UInt8) -> MessageUse { .other }
    public static func traceName(of id: UInt8) -> String? { nil }
    public var traceSummary: String? { nil }
    public var uploadClass: UploadClass { .relay }
    public var stream: UInt64? { nil }
    public var endedStreams: [UInt64] { [] }
}

extension VersionedMessage {
    /// Returns the name of an enum's case in the specifications' spelling, such as `NewBlock`.
    package static func traceName(ofCase value: (some Any)?) -> String? {
        value.map { "\($0)" }.map { $0.prefix(1).uppercased() + $0.dropFirst() }
    }

    /// Returns the name at the position of an id.
    package static func traceName(of id: UInt8, in names: [String]) -> String? { names.dropFirst(Int(id)).first }
}

/// The purpose of an incoming message. The node may drop some kinds from a suspect peer.
public enum MessageUse: Sendable {
    /// Gossip, which other peers also deliver.
    case gossip
    /// A request that expects a response.
    case request
    /// Responses to the node's own requests, handshakes, changes of a peer's state: never dropped.
    case other
}
