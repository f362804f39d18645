package import StarlingDevP2P

/// Identifies a byte stream within a node.
package struct StreamHandle: Hashable, Sendable {
    package let peer: Peer
    /// An even number if this node opened the stream, and otherwise odd. The peer's ID for it has the lowest bit
    /// flipped.
    let id: UInt64
}

/// An operation on an open byte stream.
package enum StreamOperation: Sendable {
    /// Completes with some chunks, or with none at the end of the stream.
    case read
    /// Completes when all of the bytes are queued on the connection.
    case write([UInt8])
    case finish
    /// Forgets the stream, and resets it unless both directions have ended.
    case close(reason: String)

    var isRead: Bool { if case .read = self { true } else { false } }
}
