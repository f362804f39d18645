package import DevP2P
package import Primitives

/// A node to dial now. The connection counts as a dial under way until its result is reported to the book.
package struct DialTarget: Hashable, Sendable {
    package let connection: ConnectionID
    package let id: NodeID
    package let publicKey: PublicKey
    package let endpoint: Endpoint
    /// Whether the operator has asked for this peer.
    package let isStatic: Bool
}
