public import StarlingDevP2P
public import StarlingRLP

/// A peer message that is a single RLP item, for engines that send the same values directly and on a topic.
public struct PlainMessage: CapabilityMessage {
    public static let reservedIDs: UInt8 = 1
    public var id: UInt8 { 0 }

    public static func traceName(of id: UInt8) -> String? { "Message" }

    /// The encoded item. It is unvalidated if it came from a peer.
    public let bytes: [UInt8]

    public init(_ value: some RLPEncodable) { bytes = value.rlp }

    public init(id: UInt8, payload: ArraySlice<UInt8>) throws(WireError) {
        guard payload.count <= Self.maxBytes else { throw .limitExceeded(limit: Self.maxBytes) }
        bytes = Array(payload)
    }

    public func encode(into writer: inout RLPWriter) { writer.writeRaw(bytes) }

    /// The same limit as for topic messages.
    private static let maxBytes = 1 << 20
}
