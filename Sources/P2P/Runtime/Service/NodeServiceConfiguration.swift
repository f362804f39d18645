public import Logging
package import StarlingDevP2P
public import StarlingNodeCore
package import StarlingNodeRecord

/// The runtime settings of a `NodeService`: sockets, threads, name resolution and logging.
public struct NodeServiceConfiguration: Sendable {
    /// The node's configuration. Its ports are the advertised ones; port 0 is replaced by the bound port.
    public var node: NodeConfiguration
    /// Records the node's inputs and effects, for a replay.
    package var recorder: (any NodeRecorder)?
    /// The resolver for the host names of bootnodes and static peers.
    public var resolver = HostResolver.system
    /// The URLs of `NodeConfiguration.trustedPeers`, if known. Connections from their addresses have reserved capacity.
    package var trustedNodes: [NodeReference] = []
    /// The faults of a node in a cluster.
    package var faults: FaultBoard?
    /// The port mapping method. It takes effect only if `NodeConfiguration.reach` is set.
    public var portMapping: PortMapping?
    /// The proxy for all outbound TCP connections. Discovery, DNS node lists and the listener still reveal this machine's address.
    public var proxy: SOCKSProxy?
    /// The transports besides TCP, in order of preference for dials. With `proxy` they only accept connections.
    public var transports: [any Transport] = []
    /// Returns the metrics of tasks that run beside the node.
    package var taskMetrics: @Sendable () -> [NamedMetric] = { [] }
    /// The resolver for the TXT records of DNS node lists.
    public var textResolver = TextResolver.system
    /// The address or host name to listen on. `::` listens on IPv4 and IPv6, and only on IPv4 if the machine has no
    /// IPv6.
    public var bindHost = "::"
    /// The TCP port to listen on: 0 for an ephemeral port, or nil to use `node.tcpPort`.
    public var tcpPort: UInt16?
    /// The UDP port to listen on: 0 for an ephemeral port, or nil to use `node.udpPort`.
    public var udpPort: UInt16?
    /// The number of dedicated event loops; nil uses the process-wide group, which has one per core. The node
    /// creates at least one, and at most 64 or one per core, whichever is more.
    public var threads: Int?
    /// The number of worker threads for the node's disk-bound and CPU-bound jobs. Responses to peers are built on
    /// additional threads, one for every two cores. The value is clamped to 1...256.
    public var jobThreads = 2
    /// The maximum time that `stop` waits for peers and jobs.
    public var stopTimeout = Duration.seconds(5)
    /// The logger. Only local discovery and a `P2PNode`'s message problems are above `debug`. The node never logs payloads or keys.
    public var logger = Logger(label: "starling.node")
    /// The per-connection timeouts and buffer sizes.
    package var connectionLimits = ConnectionLimits.standard

    /// Creates a configuration that listens on all interfaces, on the ports given in `node`.
    public init(node: NodeConfiguration) { self.node = node }
}
