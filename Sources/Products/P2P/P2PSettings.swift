import StarlingDevP2P
public import StarlingEthCrypto
import StarlingMessaging
public import StarlingNodeCore
public import StarlingNodeRecord
import StarlingPeerBook
public import StarlingRuntime

/// The settings of a `P2PNode`.
///
/// By default the node has a new key, listens on a free port on all interfaces, takes part in discovery and supports
/// hole punching. It contacts only the nodes that you name, and those that it learns of from them.
public struct P2PSettings: Sendable {
    /// The address to listen on. Nil means all interfaces, or the loopback interface if `proxy` is set.
    public var host: String?
    /// The TCP and UDP port; 0 chooses free ones.
    public var port: UInt16
    /// The node's identity. Nil uses the key in `dataDirectory`, or generates one.
    public var key: PrivateKey?
    /// A directory that keeps the node's key, known peers and bans between runs. Nil writes nothing to disk.
    public var dataDirectory: String?
    /// The nodes from which discovery starts.
    public var bootnodes: [NodeReference]
    /// The maximum number of peers, including those of `P2PNode.connect`.
    public var maxPeers: Int
    /// The limits on which nodes get and keep those slots.
    public var slotPolicy: PeerSlotPolicy = .application
    /// Whether the node dials the nodes that discovery finds. With nil, it does so if it has bootnodes or other peer sources, or once it
    /// subscribes to a topic.
    public var dialsDiscoveredNodes: Bool?
    /// Whether the node connects through NATs by hole punching or a relay. Both need a peer in common with the other node.
    public var holePunching: Bool
    /// Whether the node relays traffic between peers that can't connect directly.
    public var relay: Bool
    /// How to request a port mapping from the router; nil requests none.
    public var portMapping: PortMapping?
    /// A proxy for all outbound connections. It disables discovery and NAT traversal, which would reveal this machine's
    /// address.
    public var proxy: SOCKSProxy?
    /// The longest time that stopping the node, or leaving a topic, waits for peers to receive the accepted messages.
    public var drainTimeout: Duration = .seconds(600)
    /// Receives the node's events in order, including those of its startup. Up to 4,096 wait for it.
    public var onEvent: (@Sendable (NodeEvent) -> Void)?
    /// Changes any other setting. It runs last, and its changes aren't checked against the settings above.
    public var customize: @Sendable (inout NodeServiceConfiguration) -> Void

    /// Creates settings. Conflicts between them are reported when the node starts, as `StartError.invalidSettings`.
    public init(
        host: String? = nil, port: UInt16 = 0, key: PrivateKey? = nil, dataDirectory: String? = nil,
        bootnodes: [NodeReference] = [], maxPeers: Int = 50, holePunching: Bool = true, relay: Bool = false,
        portMapping: PortMapping? = nil, proxy: SOCKSProxy? = nil,
        customize: @escaping @Sendable (inout NodeServiceConfiguration) -> Void = { _ in }
    ) {
        (self.host, self.port, self.key, self.dataDirectory) = (host, port, key, dataDirectory)
        (self.bootnodes, self.maxPeers, self.holePunching, self.relay) = (bootnodes, maxPeers, holePunching, relay)
        (self.portMapping, self.proxy, self.customize) = (portMapping, proxy, customize)
    }

    func configuration(key: PrivateKey, clientID: String) throws(StartError) -> NodeServiceConfiguration {
        let bindHost: String = host ?? (proxy == nil ? "::" : "127.0.0.1")
        let bound: IPAddress? = IPAddress(bindHost)
        let isLoopback: Bool = bound?.isLoopback ?? (bindHost == "localhost")
        try check(isLoopback: isLoopback)

        // The address on the default route serves the local network until other nodes report the external one.
        let local: IPAddress? = bound?.isUnspecified == true ? Route.toInternet(.v4)?.source : bound
        var node: NodeConfiguration = NodeConfiguration(
            key: key, clientID: clientID, advertisedIP: local ?? .loopback, udpPort: port, tcpPort: port)
        (node.bootnodes, node.maxPeers, node.addresses.learned) = (bootnodes, maxPeers, .all)
        node.slotPolicy = slotPolicy
        node.discoveryEnabled = proxy == nil
        if !isLoopback {
            var reach: ReachOptions = ReachOptions()
            (reach.punchesHoles, reach.relays) = (holePunching, relay)
            node.reach = reach
        }
        var configuration: NodeServiceConfiguration = NodeServiceConfiguration(node: node)
        (configuration.bindHost, configuration.portMapping, configuration.proxy) = (bindHost, portMapping, proxy)
        if proxy != nil { configuration.connectionLimits.allowForProxy() }
        customize(&configuration)
        let hasSources = !configuration.node.bootnodes.isEmpty || configuration.node.peerSources != PeerSourceOptions()
        configuration.node.dialing = ApplicationDialing(
            dialsDiscoveredNodes: dialsDiscoveredNodes ?? (hasSources ? true : nil),
            isPermissioned: configuration.node.admission != nil)
        try Self.checkCustomized(&configuration)
        return configuration
    }

    /// Clamps or refuses the lower-level settings whose extreme values would overflow, or make a timer spin.
    private static func checkCustomized(_ configuration: inout NodeServiceConfiguration) throws(StartError) {
        configuration.stopTimeout = configuration.stopTimeout.clampedTimeout
        for timeout in [\ConnectionLimits.handshake, \.hello, \.idle, \.pingInterval, \.answer, \.write, \.flush] {
            configuration.connectionLimits[keyPath: timeout] =
                configuration.connectionLimits[keyPath: timeout].clampedTimeout
        }
        guard configuration.connectionLimits.pingInterval >= .milliseconds(1) else {
            throw .invalidSettings("connectionLimits.pingInterval must be at least a millisecond")
        }
        do {
            // Only the parser checks the ranges of points and settings.
            _ = try ReputationTable(text: configuration.node.reputation.description)
        } catch {
            throw .invalidSettings("reputation is invalid: \(error)")
        }
    }

    private func check(isLoopback: Bool) throws(StartError) {
        guard maxPeers >= 0 else { throw .invalidSettings("maxPeers is \(maxPeers); it can't be negative") }
        let natSetting: String? = relay ? "relay" : portMapping.map { _ in "portMapping" }
        if proxy != nil, let name = natSetting ?? (!bootnodes.isEmpty ? "bootnodes" : isLoopback ? nil : "host") {
            throw .invalidSettings("\(name) would reveal the address that proxy hides; remove one of the two")
        }
        if isLoopback, let natSetting {
            throw .invalidSettings("\(natSetting) needs a node that others can reach; remove host")
        }
    }
}

/// The reason why a `P2PNode` didn't start.
public enum StartError: Error, Sendable, CustomStringConvertible {
    /// Two settings or the names of two request types conflict, or a setting is out of range. The text names them.
    case invalidSettings(String)
    /// The data directory can't be used.
    case dataDirectory(String)
    /// A port can't be bound, or a capability can't be registered.
    case service(NodeServiceError)

    public var description: String {
        switch self {
        case .invalidSettings(let text), .dataDirectory(let text): text
        case .service(let error): error.description
        }
    }
}
