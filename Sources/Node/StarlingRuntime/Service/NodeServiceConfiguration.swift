public import DevP2P
public import Logging
public import NodeCore
package import NodeRecord

/// How a node runs on this machine.
public struct NodeServiceConfiguration: Sendable {
    /// The node itself. Its ports are those that other nodes are told; port 0 is replaced by the port that is bound.
    public var node: NodeConfiguration
    /// Keeps what the node is told and what it does, for a replay.
    package var recorder: (any NodeRecorder)?
    /// Looks up the host names of bootnodes and static peers.
    public var resolver = HostResolver.system
    /// The URLs of `NodeConfiguration.trustedPeers`, if known. Connections from their addresses have reserved capacity.
    package var trustedNodes: [NodeReference] = []
    /// The faults of a node in a cluster.
    package var faults: FaultBoard?
    /// The port mapping method. It takes effect only if `NodeConfiguration.reach` is set.
    public var portMapping: PortMapping?
    /// The proxy for all outbound TCP connections. Discovery and the listener still reveal this machine's address.
    public var proxy: SOCKSProxy?
    /// Looks up the entries of node lists.
    public var textResolver = TextResolver.system
    /// The address or host name to listen on. `::` listens on IPv4 and IPv6, and only on IPv4 if the machine has no
    /// IPv6.
    public var bindHost = "::"
    /// The TCP port to listen on, 0 for any free one; nil for the port of `node`.
    public var tcpPort: UInt16?
    /// The UDP port to listen on, 0 for any free one; nil for the port of `node`.
    public var udpPort: UInt16?
    /// Number of event loops for this node alone; nil uses those of the process, one per core.
    public var threads: Int?
    /// Number of threads for the node's own jobs: work that reads the disk or needs much processor time. Responses to peers are built
    /// on further threads, half as many as the machine has cores.
    public var jobThreads = 2
    /// Maximum time that `stop` waits for peers and jobs.
    public var stopTimeout = Duration.seconds(5)
    /// Gets messages of the levels `trace` and `debug` only, without payloads and keys.
    public var logger = Logger(label: "starling.node")
    /// Time-outs and buffer sizes of one connection.
    public var connectionLimits = ConnectionLimits.standard

    public init(node: NodeConfiguration) { self.node = node }
}
