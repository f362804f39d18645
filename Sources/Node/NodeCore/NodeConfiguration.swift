public import Discovery
public import EthCrypto
public import NodeRecord
public import PeerBook
public import Primitives
public import Reach

/// The addresses of a node besides `NodeConfiguration.advertisedIP`.
public struct AddressOptions: Sendable, Hashable {
    /// An IPv6 address that the node announces besides an IPv4 one.
    public var ipv6: IPAddress?
    /// The families of addresses that are learned from other nodes: once ten of them agree, the node announces the
    /// address that they see. None by default.
    public var learned: AddressFamilies = []
    /// The families of addresses that this machine can reach.
    public var reachable = AddressFamilies.all

    public init() {}
}

/// The configuration of a node, without that of its capabilities. It doesn't change while the node runs.
public struct NodeConfiguration: Sendable {
    /// The node's identity.
    public var key: PrivateKey
    /// The client id in Hello, such as `starling/v0.1.0/linux-x86_64/swift6.3`.
    public var clientID: String

    /// The IP address that the node announces.
    public var advertisedIP: IPAddress
    /// Further addresses, and those that aren't known yet.
    public var addresses = AddressOptions()
    /// The UDP port of discovery; 0 for none.
    public var udpPort: UInt16
    /// The TCP port for connections.
    public var tcpPort: UInt16
    /// The versions of discovery that the node speaks, all on one port; none if it takes no part in discovery.
    public var discovery = DiscoveryVersions.both
    /// The sources of dial candidates besides discovery and the node's peers.
    public var peerSources = PeerSourceOptions()
    /// NAT traversal, and reconnection after a network change; nil disables both.
    public var reach: ReachOptions?
    /// The nodes that discovery begins with. They may be on any chain, and accept no connections. Nodes given by host
    /// name are looked up repeatedly.
    public var bootnodes: [NodeReference] = []
    /// The nodes that the node keeps connections to. They may be given by host name. Subnet limits and connection
    /// throttling don't apply to them.
    public var staticPeers: [NodeReference] = []
    /// The nodes that may always connect, even if all slots are taken, and regardless of limits on their address.
    public var trustedPeers: [PublicKey] = []
    /// The maximum number of peers.
    public var maxPeers = 50
    /// The upload limits, which all apply. None by default.
    public var uploadLimits: [UploadLimit] = []
    /// The maximum number of responses to peers that are built at the same time. Each takes a worker thread.
    package var maxServing = 4
    /// The points of offences and merits.
    public var reputation = ReputationTable.standard
    /// The minimum proof of work of a peer's node id (`NodeID.work`); 0 on public networks.
    public var minNodeIDWork = 0

    /// Whether the node takes part in discovery. Turning it on chooses both versions.
    public var discoveryEnabled: Bool {
        get { !discovery.isEmpty }
        set { if newValue != discoveryEnabled { discovery = newValue ? .both : [] } }
    }

    /// The maximum number of bootnodes and static peers that are given by host name. Others are ignored.
    public static let maxNames = NodeNames.maxCount

    public init(
        key: PrivateKey, clientID: String, advertisedIP: IPAddress = .loopback, udpPort: UInt16, tcpPort: UInt16
    ) {
        self.key = key
        self.clientID = clientID
        self.advertisedIP = advertisedIP
        self.udpPort = udpPort
        self.tcpPort = tcpPort
    }
}
