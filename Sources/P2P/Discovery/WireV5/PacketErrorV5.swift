package import StarlingRLP

/// Why bytes are not a discv5 packet for this node.
package enum PacketErrorV5: Error, Hashable, Sendable {
    /// Fewer than 63 bytes, or more than 1280.
    case wrongSize(Int)
    /// The header, unmasked with this node's ID, doesn't start with discv5's protocol ID and version.
    case otherProtocol
    /// The flag is unknown, or the authdata don't have the size and form of their flag.
    case malformedHeader
    /// The plaintext doesn't have the RLP structure of its message type.
    case malformedMessage(RLPError)
    /// A message type that this node doesn't know.
    case unknownMessage(UInt8)
    /// A request id of more than eight bytes.
    case invalidRequestID
}
