import StarlingRLPx

/// A message ready for a connection: encoded and compressed, not yet framed.
///
/// All receivers of a broadcast share one payload.
public struct OutboundMessage: Sendable {
    /// The capability's index in the node's list of capabilities.
    public let capability: Int
    /// The id within the capability.
    public let id: UInt8
    /// The RLP payload, compressed with snappy (EIP-706).
    public let payload: [UInt8]
    /// The priority of the message.
    public let uploadClass: UploadClass
    /// Whether an upload limit may only delay the message, and not drop it: it is a response, or its sender has flow control. A
    /// response is recognized by its id, which in devp2p protocols is its request's plus one.
    @usableFromInline package var mustArrive: Bool = false
    /// The stream that the message belongs to, within the capability (`VersionedMessage.stream`).
    public var stream: UInt64?
    /// The streams that end with this message.
    public var endedStreams: [UInt64] = []
    /// The keys of the gossip items in the message, for a `DuplicateFilter`.
    @usableFromInline package var gossipKeys: [UInt64] = []
    /// Whether the peer's messages with only these items reach the node, although without waking it. Otherwise they are dropped.
    @usableFromInline package var keepsDuplicates: Bool = false

    /// Creates a message from a payload that is already snappy-compressed.
    public init(capability: Int, id: UInt8, payload: [UInt8], uploadClass: UploadClass = .relay) {
        self.capability = capability
        self.id = id
        self.payload = payload
        self.uploadClass = uploadClass
    }

    /// Creates a message from an RLP payload, which it compresses.
    public init(capability: Int, id: UInt8, compressing rlp: [UInt8], uploadClass: UploadClass = .relay) {
        self.init(capability: capability, id: id, payload: Snappy.compress(rlp), uploadClass: uploadClass)
    }

    /// The size of its frame on the wire, in bytes.
    public var frameBytes: Int { FrameCodec.frameBytes(payload: payload.count) }

    /// The size of the RLP payload before compression, in bytes.
    public var byteCount: Int { payload.withUnsafeBytes { Snappy.declaredCount($0) ?? $0.count } }
}
