/// The positions of a capability's versions in the node's list of capabilities, and the version of each joined peer.
@usableFromInline
struct CapabilitySlots: Sendable {
    /// The index of the first version; the others follow it.
    @usableFromInline var first: Int
    /// The name that all versions share.
    @usableFromInline let name: String
    /// The supported versions, in ascending order.
    @usableFromInline let versions: [UInt64]
    /// The joined peers, each with its version.
    @usableFromInline var peers: [ConnectionID: Peer] = [:]

    /// Returns the version negotiated with a peer; nil if the peer hasn't joined.
    @usableFromInline func version(of connection: ConnectionID) -> UInt64? { peers[connection]?.version }
}
