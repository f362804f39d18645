public import StarlingPrimitives

/// A connected peer that shares a capability with this node.
///
/// Peers are compared and hashed by connection, so a node that reconnects is a different peer.
public struct Peer: Sendable {
    /// The immutable fields, shared by reference because many components of a node store copies of a peer.
    private final class Details: Sendable {
        let id: NodeID
        let publicKey: PublicKey
        let isInbound: Bool
        let clientID: String
        let endpoint: Endpoint
        let shared: [CapabilityName]
        let traits: PeerTraits

        init(
            _ id: NodeID, _ publicKey: PublicKey, _ isInbound: Bool, _ clientID: String, _ endpoint: Endpoint,
            _ shared: [CapabilityName], _ traits: PeerTraits
        ) {
            (self.id, self.publicKey, self.isInbound) = (id, publicKey, isInbound)
            (self.clientID, self.endpoint, self.shared, self.traits) = (clientID, endpoint, shared, traits)
        }
    }

    private var details: Details

    /// The connection to the peer.
    public let connection: ConnectionID
    /// The node id: the Keccak-256 hash of the public key.
    public var id: NodeID { details.id }
    /// The peer's static public key, authenticated by the RLPx handshake.
    public var publicKey: PublicKey { details.publicKey }
    /// Whether the peer dialed this node.
    public var isInbound: Bool { details.isInbound }
    /// The client name in the peer's Hello, such as `Geth/v1.16.0/linux-amd64/go1.25`. Untrusted.
    public var clientID: String { details.clientID }
    /// The remote end of the TCP connection. Its port is the peer's listening port only if this node dialed.
    public var endpoint: Endpoint { details.endpoint }
    /// The negotiated version of the capability that received this value; 0 in node-level events, which belong to no
    /// capability.
    public package(set) var version: UInt64 = 0
    /// The capabilities that the peer shares with this node, each in the negotiated version.
    public package(set) var shared: [CapabilityName] {
        get { details.shared }
        set { details = Details(id, publicKey, isInbound, clientID, endpoint, newValue, traits) }
    }
    package var traits: PeerTraits {
        get { details.traits }
        set { details = Details(id, publicKey, isInbound, clientID, endpoint, shared, newValue) }
    }

    /// Creates a peer with `version` 0 and no shared capabilities. `id` is not checked against `publicKey`.
    public init(
        connection: ConnectionID, id: NodeID, publicKey: PublicKey, isInbound: Bool, clientID: String,
        endpoint: Endpoint
    ) {
        self.connection = connection
        details = Details(id, publicKey, isInbound, clientID, endpoint, [], PeerTraits())
    }
}

extension Peer: Hashable {
    public static func == (left: Self, right: Self) -> Bool { left.connection == right.connection }

    public func hash(into hasher: inout Hasher) { hasher.combine(connection) }
}

extension Peer: CustomStringConvertible {
    public var description: String { "\(id.short)@\(endpoint)" }
}
