/// The positions of a capability's versions in the node's list of capabilities, and the version of each joined peer.
@usableFromInline
struct CapabilitySlots: Sendable {
    /// The index of the first version; the others follow it.
    @usableFromInline var first: Int
    /// The name that all versions share.
    @usableFromInline let name: String
    /// Ascending.
    @usableFromInline let versions: [UInt64]
    /// The joined peers, each with its version.
    @usableFromInline var peers: [ConnectionID: Peer] = [:]

    /// The version in which a peer is joined; nil if it isn't.
    @usableFromInline func version(of connection: ConnectionID) -> UInt64? { peers[connection]?.version }
}
