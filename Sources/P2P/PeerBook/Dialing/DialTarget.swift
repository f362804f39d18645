package import StarlingDevP2P
package import StarlingPrimitives

/// A node to dial now. The dial counts as pending until its result is reported to the book.
package struct DialTarget: Hashable, Sendable {
    package let connection: ConnectionID
    package let id: NodeID
    package let publicKey: PublicKey
    package let endpoint: Endpoint
    /// Whether the node is a static peer.
    package let isStatic: Bool
}
