import StarlingEthCrypto
public import StarlingPrimitives

/// A node's public key and network address, as found by discovery and used for dialing.
public struct NodeContact: Hashable, Sendable {
    /// The node's public key.
    public let publicKey: PublicKey
    /// The node id: the Keccak-256 hash of the public key.
    public let id: NodeID
    /// The IP address for both discovery and RLPx.
    public var ip: IPAddress
    /// The discovery port; 0 if unknown.
    public var udpPort: UInt16
    /// The RLPx port; 0 if unknown, or if the node doesn't listen.
    public var tcpPort: UInt16
    /// The node's record, if known. Its address may differ from `ip`, which is the address that the node was contacted
    /// at.
    public var record: NodeRecord?

    /// Creates a contact, and computes its id by hashing the key.
    public init(
        publicKey: PublicKey, ip: IPAddress, udpPort: UInt16, tcpPort: UInt16, record: NodeRecord? = nil
    ) {
        self.init(
            publicKey: publicKey, id: publicKey.nodeID, ip: ip, udpPort: udpPort, tcpPort: tcpPort, record: record)
    }

    /// Creates a contact with a precomputed id.
    public init(
        publicKey: PublicKey, id: NodeID, ip: IPAddress, udpPort: UInt16, tcpPort: UInt16, record: NodeRecord? = nil
    ) {
        self.publicKey = publicKey
        self.id = id
        self.ip = ip
        self.udpPort = udpPort
        self.tcpPort = tcpPort
        self.record = record
    }

    /// Creates a contact from a record; nil if the record has no address of these families.
    public init?(_ record: NodeRecord, in families: AddressFamilies = .all) {
        guard let endpoint = record.endpoint(in: families) else { return nil }
        self.init(
            publicKey: record.publicKey, id: record.id, ip: endpoint.ip, udpPort: endpoint.udpPort,
            tcpPort: endpoint.tcpPort, record: record)
    }

    /// Creates the contact of a node that sent its record from `endpoint`; nil if the record has no address, which
    /// means that the node should not be contacted.
    public init?(_ record: NodeRecord, at endpoint: Endpoint) {
        guard record.endpoint != nil else { return nil }
        self.init(
            publicKey: record.publicKey, id: record.id, ip: endpoint.ip, udpPort: endpoint.port,
            tcpPort: record.tcpPort(for: endpoint.ip) ?? 0, record: record)
    }

    /// Returns the contact, switching to another address from its record if `ip` is not of these families.
    public func preferring(_ families: AddressFamilies) -> NodeContact {
        families.contains(ip) ? self : record.flatMap { NodeContact($0, in: families) } ?? self
    }

    /// Returns the contact at its record's address of the other family; nil if that is missing, unreachable or more private.
    package func inOtherFamily(_ reachable: AddressFamilies, port: KeyPath<NodeContact, UInt16>) -> NodeContact? {
        record.flatMap { NodeContact($0, in: reachable.subtracting(AddressFamilies(of: ip))) }
            .flatMap { RelayRules.mayName($0.ip, port: $0[keyPath: port], from: ip) ? $0 : nil }
    }

    /// The discovery endpoint.
    public var udpEndpoint: Endpoint { Endpoint(ip: ip, port: udpPort) }

    /// The RLPx endpoint.
    public var tcpEndpoint: Endpoint { Endpoint(ip: ip, port: tcpPort) }

    /// The sequence number of the record; 0 without one.
    public var seq: UInt64 { record?.seq ?? 0 }

    /// The `enode` URL of the contact.
    public var enode: EnodeURL {
        EnodeURL(publicKey: publicKey, host: .address(ip), tcpPort: tcpPort, udpPort: udpPort)
    }
}
