import StarlingRLP
import StarlingRLPx

extension OutboundMessage {
    /// Encodes and compresses a message of a capability that has one version.
    ///
    /// A `CapabilityContext` does this itself.
    public init(_ message: some CapabilityMessage, capability: Int) {
        self.init(message, version: 0, capability: capability)
    }

    /// Encodes a message for one version of its capability, and compresses it.
    ///
    /// - Parameter capability: the index of that version in the node's list.
    public init(_ message: some VersionedMessage, version: UInt64, capability: Int) {
        var writer = RLPWriter()
        message.encode(version: version, into: &writer)
        self.init(
            capability: capability, id: message.id, payload: Snappy.compress(writer.bytes),
            uploadClass: message.uploadClass)
        mustArrive = message.id > 0 && type(of: message).use(of: message.id - 1) == .request
        stream = message.stream
        endedStreams = message.endedStreams
    }

    /// The RLP payload as it was before compression.
    package var rlp: [UInt8]? {
        payload.withUnsafeBytes { try? Snappy.decompress($0, limit: FrameCodec.largestContentBytes) }
    }
}
