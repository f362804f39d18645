public import StarlingDevP2P
package import StarlingDiscovery
import StarlingNAT
public import StarlingNodeRecord
public import StarlingPeerBook
package import StarlingPrimitives
public import StarlingSansIO
import StarlingTopics

/// A summary of a node's state that is cheap to read, for callers that poll many nodes, such as simulations.
public struct NodeStatus: Sendable {
    /// The number of peers, not counting browser tabs. Each has a slot.
    public let peerCount: Int
    /// The Unix time at which the node started.
    public let startedAt: Instant
    /// The signed node record (ENR, EIP-778) used in discovery.
    public let record: NodeRecord
}

/// The state of a peer.
public struct PeerStatus: Sendable {
    /// The peer's identity and connection.
    public let peer: Peer
    /// The shared capabilities.
    public let capabilities: [CapabilityName]
    /// When the connection was opened.
    public let since: Instant
    /// The peer's offences and merits; nil if the node counts neither.
    public let reputation: PeerReputation?
    /// Whether the peer is trusted, and so may connect even if all slots are taken.
    public let isTrusted: Bool
    /// Whether the peer is a static peer, which the node stays connected to.
    public let isStatic: Bool
}

extension PeerStatus {
    /// Returns nil unless the session is open.
    fileprivate init?(_ connection: Connection, reputation: PeerReputation?, hosts: HostTable, peers: PeerBook) {
        guard let peer = connection.peer, let hello = connection.hello else { return nil }
        self.init(
            peer: peer, capabilities: hello.shared.map { hosts.roster.descriptors[$0].name }, since: connection.since,
            reputation: reputation, isTrusted: peers.isTrusted(peer.id), isStatic: peers.isStatic(peer.id))
    }
}

/// Statistics of one version of a capability.
public struct CapabilityStatus: Sendable, Hashable {
    /// The name and version.
    public let name: CapabilityName
    /// The number of peers that share it.
    public let peerCount: Int
    /// The messages and bytes since the node started.
    public let metrics: CapabilityMetrics
}

// The state of a running node, for other modules. `snapshot` has all of it.
extension NodeCore {
    /// The capabilities in the order of registration, followed by the built-in ones.
    public var capabilityStatuses: [CapabilityStatus] { hosts.capabilityStatuses }

    /// The names of the capabilities that every node has.
    public static var builtIn: [CapabilityName] {
        [Topics2Capability.name, PiecesCapability.name]
    }

    /// The peer count, start time and node record (ENR).
    ///
    /// - Complexity: O(1)
    public var status: NodeStatus {
        NodeStatus(peerCount: peers.peerCount, startedAt: time.startedAt, record: discovery.localRecord)
    }

    /// The registered host of a type; nil if there is none.
    ///
    /// Don't keep this value: as long as a copy exists, the next change copies the host.
    public func host<Host: CapabilityHosting>(_ type: Host.Type) -> Host? {
        for host in hosts.registered { if let host = host as? Host { return host } }
        return nil
    }

    /// The connected peers, sorted by connection ID.
    ///
    /// - Complexity: O(peers log peers)
    public var peerStatuses: [PeerStatus] {
        let reputations = peers.reputations(now: now)
        return connections.sorted { $0.key < $1.key }.compactMap { id, connection in
            PeerStatus(connection, reputation: reputations[id], hosts: hosts, peers: peers)
        }
    }

    /// The number of trusted nodes, which may connect in addition to `NodeConfiguration.maxPeers`.
    package var trustedCount: Int { peers.trusted.count }

    package func isTrusted(_ id: NodeID) -> Bool { peers.isTrusted(id) }

    /// The address and record of a node that is being dialed; nil if the dial must use TCP.
    ///
    /// A node behind a NAT can only be introduced by peers that have seen the mapping of its TCP port.
    package func contactForTransports(_ id: NodeID) -> NodeContact? {
        let needsMapping =
            peers.isUnreachable && configuration.reach?.punchesHoles == true && !peers.isOperatorPeer(id)
        return peers.contact(of: id).flatMap { needsMapping && !$0.ip.isLAN ? nil : $0 }
    }

    /// The Kademlia table; nil if discovery is off.
    package var discoveryTable: KademliaTable? { configuration.discoveryEnabled ? discovery.table : nil }

    /// The number of accepted connections whose session isn't open yet.
    public var pendingInboundCount: Int { peers.pendingInboundCount }
}
