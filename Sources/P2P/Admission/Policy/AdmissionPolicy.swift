public import StarlingPrimitives

/// Decides which nodes may be peers. Use `AdmissionRules`, or conform to this protocol for rules of your own.
///
/// A node consults its policy before each dial and before each session, including relayed and hole-punched ones. It
/// consults it again for all peers once a second, and whenever the policy, the revocations or the stakes change. A
/// policy runs on the node's event loop, so it must be a fast, pure function of the request.
public protocol AdmissionPolicy: Sendable {
    /// Decides about one node.
    func decide(_ request: AdmissionRequest) -> AdmissionDecision

    /// Whether the node accepts connections from an IP address and exchanges discovery packets with it. This applies
    /// before the remote identity is known. True by default.
    func allows(_ address: IPAddress) -> Bool

    /// The keys that may revoke others, directly or through the members that they invite. The node stores and forwards
    /// only revocations that derive from one of them. Empty by default.
    var founders: Set<Address> { get }
}

extension AdmissionPolicy {
    public func allows(_ address: IPAddress) -> Bool { true }
    public var founders: Set<Address> { [] }
}

/// The facts on which an `AdmissionPolicy` decides.
public struct AdmissionRequest: Sendable {
    /// The remote node's ID.
    public var id: NodeID
    /// The remote IP address; nil for a relayed session.
    public var address: IPAddress?
    /// The remote node's credential; nil if it hasn't presented one.
    public var credential: Credential?
    /// The stake of the account that signed a `StakeVoucher`; nil for other credentials, or if it can't be read.
    public var stake: UInt256?
    /// Whether the remote node is one of this node's static or trusted peers.
    public var isConfigured: Bool = false
    /// The revocations that this node has accepted.
    public var revocations: RevocationList = RevocationList()
    /// This node's `AdmissionOptions.network`.
    public var network: Hash32
    /// The current Unix time in seconds.
    public var unixTime: UInt64

    /// Creates a request without a credential, for example to test a policy.
    public init(id: NodeID, address: IPAddress?, network: Hash32, unixTime: UInt64) {
        (self.id, self.address, self.network, self.unixTime) = (id, address, network, unixTime)
    }

    /// The address of the remote node's key, by which credentials and revocations identify it.
    public var key: Address { Address(lastBytesOf: id.hash) }
}

/// The result of an `AdmissionPolicy`. Reasons are for the operator, and are never sent to the remote node.
public enum AdmissionDecision: Hashable, Sendable {
    /// The node may be a peer. With a sponsor, it needs one of that sponsor's slots, unless it is a static or trusted peer.
    case admit(Sponsor?)
    /// The node may be dialed, and must present a credential. If it has none, it is refused for this reason.
    case requireCredential(String)
    /// The node may not be a peer. A refusal is not an offence.
    case refuse(String)
}

/// The owner of a group of nodes that share a number of peer slots: a key that a founder has invited, or an account
/// with stake. The shared limit defeats Sybil attacks, because additional node IDs gain no slots.
public struct Sponsor: Hashable, Sendable {
    /// The sponsor's identity, such as an account.
    public var id: Address
    /// The maximum number of this node's peers that belong to the sponsor.
    public var slots: Int

    public init(id: Address, slots: Int) { (self.id, self.slots) = (id, slots) }
}
