public import StarlingRLP

/// A message with its uncompressed payload size, so that queues for slow programs can be bounded in bytes.
public struct RelayedMessage<Content: CapabilityMessage>: CapabilityMessage {
    public static var reservedIDs: UInt8 { Content.reservedIDs }

    /// The message itself.
    public let content: Content
    /// The size of the payload in bytes; 0 for a message that wasn't received.
    public let byteCount: Int

    public static func traceName(of id: UInt8) -> String? { Content.traceName(of: id) }

    public var traceSummary: String? { content.traceSummary }
    public var id: UInt8 { content.id }
    public var uploadClass: UploadClass { content.uploadClass }
    public var stream: UInt64? { content.stream }
    public var endedStreams: [UInt64] { content.endedStreams }

    init(_ content: Content) {
        self.content = content
        byteCount = 0
    }

    public init(id: UInt8, payload: ArraySlice<UInt8>) throws(WireError) {
        content = try Content(id: id, payload: payload)
        byteCount = payload.count
    }

    public func encode(into writer: inout RLPWriter) { content.encode(into: &writer) }
}
