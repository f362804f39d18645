public import StarlingAdmission
public import StarlingDiscovery
public import StarlingEthCrypto
public import StarlingNAT
public import StarlingNodeRecord
package import StarlingPeerBook
public import StarlingPrimitives

/// A node's address settings in addition to `NodeConfiguration.advertisedIP`.
public struct AddressOptions: Sendable, Hashable {
    /// An IPv6 address to advertise in addition to the IPv4 address.
    public var ipv6: IPAddress?
    /// The address families for which the node learns its external address from other nodes. It advertises an address
    /// once ten of them report the same one. Empty by default.
    public var learned: AddressFamilies = []
    /// The address families that this machine can reach.
    public var reachable = AddressFamilies.all

    /// Creates options that assume both address families are reachable, and advertise no additional address.
    public init() {}
}

/// The configuration of a node, excluding its capabilities. It is fixed while the node runs.
public struct NodeConfiguration: Sendable {
    /// The node key, which determines the node's identity.
    public var key: PrivateKey
    /// The client ID sent in the Hello message, such as `starling/v0.1.0/linux-x86_64/swift6.3`.
    public var clientID: String

    /// The IP address that the node advertises.
    public var advertisedIP: IPAddress
    /// Additional addresses, and external address detection.
    public var addresses = AddressOptions()
    /// The UDP port for discovery; 0 for none.
    public var udpPort: UInt16
    /// The TCP port for RLPx connections.
    public var tcpPort: UInt16
    /// The enabled discovery versions, which share one port. An empty set disables discovery.
    public var discovery = DiscoveryVersions.both
    /// The sources of dial candidates besides discovery and the node's peers.
    public var peerSources = PeerSourceOptions()
    /// NAT traversal, and reconnection after a network change; nil disables both.
    public var reach: ReachOptions?
    /// The nodes that bootstrap discovery. They may be on any chain, and need not accept connections. Host names are
    /// resolved repeatedly.
    public var bootnodes: [NodeReference] = []
    /// The nodes to stay connected to, by IP address or host name. They are exempt from subnet limits and connection
    /// throttling.
    public var staticPeers: [NodeReference] = []
    /// The nodes that may connect even if all peer slots are taken. They are exempt from address-based limits.
    public var trustedPeers: [PublicKey] = []
    /// The maximum number of peers.
    public var maxPeers = 50
    /// The limits on which nodes get and keep those slots.
    public var slotPolicy: PeerSlotPolicy = .publicNetwork
    /// Nil dials every candidate.
    package var dialing: ApplicationDialing?
    /// The slots and topics for browser tabs, which connect through a `BrowserTransport`. Nil admits no tab.
    public var browsers: BrowserOptions?
    /// The upload bandwidth limits, all of which are enforced. Empty by default.
    public var uploadLimits: [UploadLimit] = []
    /// The maximum number of responses to peers that are built at the same time. Each takes a worker thread.
    package var maxServing = 4
    /// The peer scoring rules: the points for each offence and merit, and the score thresholds.
    package var reputation = ReputationTable.standard
    /// The minimum proof of work of a peer's node id (`NodeID.work`); 0 on public networks.
    public var minNodeIDWork = 0
    /// The admission policy and this node's credential; nil admits every node.
    public var admission: AdmissionOptions?
    /// The nodes for which this node is a sentry. They are trusted, get every block and topic message directly, and are
    /// never revealed to other nodes.
    public var privatePeers: [PublicKey] = []
    /// The factor for the timeouts that wait for other nodes, within `timeoutScales`. For links with a round trip above
    /// 3 s, use 1.5 times its seconds, at both ends.
    public var timeoutScale: Int = 1

    /// The valid values of `timeoutScale`.
    public static let timeoutScales: ClosedRange<Int> = 1...30

    /// Whether discovery is enabled. Changing it from false to true enables both versions.
    public var discoveryEnabled: Bool {
        get { !discovery.isEmpty }
        set { if newValue != discoveryEnabled { discovery = newValue ? .both : [] } }
    }

    /// The maximum number of bootnodes and static peers given by host name. Any beyond this limit are ignored.
    public static let maxNames = HostNames.maxCount

    /// Creates a configuration with discv4 and discv5 enabled, up to 50 peers, and no bootnodes or NAT traversal.
    public init(
        key: PrivateKey, clientID: String, advertisedIP: IPAddress = .loopback, udpPort: UInt16, tcpPort: UInt16
    ) {
        self.key = key
        self.clientID = clientID
        self.advertisedIP = advertisedIP
        self.udpPort = udpPort
        self.tcpPort = tcpPort
    }

    /// Makes the node connect only to these sentries, and disables everything that would reveal its address to others:
    /// discovery, node lists, NAT traversal and browser tabs. Each sentry must have this node among its `privatePeers`.
    public mutating func hide(behind sentries: [NodeReference]) {
        (discovery, bootnodes, peerSources, reach, maxPeers) = ([], [], PeerSourceOptions(), nil, 0)
        (staticPeers, trustedPeers, browsers) = (sentries, sentries.map(\.publicKey), nil)
    }
}
