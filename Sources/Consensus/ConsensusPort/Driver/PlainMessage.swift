public import DevP2P
public import RLP

/// A message between peers that is one RLP item, as on a topic: for drivers that send the same values both ways.
public struct PlainMessage: CapabilityMessage {
    public static let reservedIDs: UInt8 = 1
    public var id: UInt8 { 0 }

    /// The item. That of a peer is unchecked.
    public let bytes: [UInt8]

    public init(_ value: some RLPEncodable) { bytes = value.rlp }

    public init(id: UInt8, payload: ArraySlice<UInt8>) throws(WireError) {
        guard payload.count <= Self.maxBytes else { throw .limitExceeded(limit: Self.maxBytes) }
        bytes = Array(payload)
    }

    public func encode(into writer: inout RLPWriter) { writer.writeRaw(bytes) }

    /// As on a topic.
    private static let maxBytes = 1 << 20
}
