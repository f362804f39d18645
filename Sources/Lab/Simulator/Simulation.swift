package import StarlingDevP2P
public import StarlingDiscovery
public import StarlingEthNode
import StarlingFaults
public import StarlingKeyValue
public import StarlingNodeCore
public import StarlingPrimitives
public import StarlingSansIO
public import StarlingVirtualNetwork

/// Runs many complete nodes in virtual time. The same seed and the same calls give the same trace.
///
/// Compression, storage and chain are real, and so is encryption, unless the simulation is created with `Crypto.plain`.
/// Only clocks, links and threads are virtual.
public final class Simulation {
    /// What nodes encrypt and sign on the wire.
    public enum Crypto: String, Sendable, CaseIterable {
        /// Everything, as on real sockets.
        case real
        /// Nothing. Frames and packets keep their sizes, but there is no encryption, no MAC, and no signature of discv4
        /// packets. Packets of discv5 are always encrypted. Blocks, transactions and node records are still signed and
        /// checked.
        case plain
    }

    /// The seed of all randomness.
    public let seed: UInt64
    /// What nodes encrypt and sign on the wire.
    public let crypto: Crypto
    /// The discovery versions of all nodes that have discovery enabled. It overrides their configurations.
    public let discovery: DiscoveryVersions
    /// The current virtual time.
    public var now: Instant { lane.now }
    /// All nodes in the order of their addition, stopped ones included.
    public internal(set) var nodes: [SimulatedNode] = []
    /// The running hash over all events.
    public internal(set) var trace = Trace()
    /// Called with each effect of a node before it is performed.
    package var observer: ((SimulatedNode, KernelEffect, Instant) -> Void)?
    /// Called with each input of a node before the node handles it.
    public var inputObserver: ((SimulatedNode, NodeInput, Instant) -> Void)?
    /// Called whenever a node crashes or restarts.
    public var lifeObserver: ((SimulatedNode) -> Void)?

    /// Called with each event of a node. Unlike `inputObserver`, it allows parallel runs, so the node may already
    /// have handled later inputs. `now` is the time of the event.
    public var eventObserver: ((SimulatedNode, NodeEvent) -> Void)?
    /// Whether `trace` covers the bytes of connections. A run that never reads it can save hashing them.
    package var tracesBytes: Bool = true
    /// The virtual time, readable from inside a job.
    package static let jobTime = TaskLocal<Instant?>(wrappedValue: nil)

    /// The addresses of host names, as a resolver would find them; other names have none.
    public var hostNames: [String: [IPAddress]] = [:]
    /// The TXT records by domain name; nil simulates an unreachable name server.
    public var texts: [String: [String]]? = [:]
    /// Responds to the HTTP requests of nodes.
    package var web: (FetchRequest) -> Result<[UInt8], FetchFailure> = { _ in .failure(FetchFailure("no such host")) }

    package internal(set) var crowd: DiscoveryCrowd?
    /// How far all wall clocks are ahead of the virtual time.
    package internal(set) var clockOffset: Duration = .zero
    var network: VirtualNetwork
    var queue = EventQueue<ScheduledInput>()
    var nodeByEndpoint: [Endpoint: Int] = [:]
    var nodeByAddress: [IPAddress: Int] = [:]
    /// The time of the last successful hole punch, by pair of nodes.
    var lastPunches: [[Int]: Instant] = [:]
    var outages = Outages()
    /// Runs nodes on the caller's thread.
    let lane: Lane
    /// The lanes of a parallel run; empty with one thread.
    var lanes: [Lane] = []
    /// Whether the run uses local network discovery, NAT traversal, a `SocketProtocol` or a `DiscoveryCrowd`.
    var needsOneThread = false

    /// - Parameter start: the wall-clock time at the start. It is fixed by default, so that runs are comparable.
    public init(
        seed: UInt64, crypto: Crypto = .real, discovery: DiscoveryVersions = .v4, links: LinkModel = LinkModel(),
        start: Instant = Instant(unixSeconds: 1_760_000_000)
    ) {
        self.seed = seed
        self.crypto = crypto
        self.discovery = discovery
        network = VirtualNetwork(links, seed: seed)
        lane = Lane(now: start, shared: SharedResults())
        lane.simulation = self
    }

    /// The properties of the network. They may change during a run; distances and regions that were already drawn stay.
    public var links: LinkModel {
        get { network.model }
        set { network.model = newValue }
    }

    /// Adds a node and starts it. The endpoint in its configuration must be unique.
    ///
    /// - Parameters:
    ///   - side: its side in partitions, including existing ones; see `setSide`.
    ///   - hosts: the node's capability hosts, such as a chain (`EthConfiguration`). A restart recreates them.
    @discardableResult
    public func add(
        _ configuration: NodeConfiguration, hosts: [any HostConfiguration], store: any KeyValueStore = MemoryStore(),
        side: Int = 0
    ) throws(NodeError) -> SimulatedNode {
        var configuration = configuration
        if configuration.discoveryEnabled { configuration.discovery = discovery }
        var nodeRandom = NodeRandom(seed: seed, stream: UInt64(nodes.count) + 1)
        let seal: any PacketSealV4 = crypto == .plain ? PlainSealV4() : SignatureSealV4()
        var core = try NodeCore(
            configuration: configuration, store: store, seal: seal, random: nodeRandom.fork(), now: now)
        for host in hosts { try core.register(host, store: store) }
        let node = SimulatedNode(
            index: nodes.count, configuration: configuration, hosts: hosts, store: store, seal: seal, core: core,
            random: nodeRandom, clock: NodeClock(now))
        nodes.append(node)
        network.add(now: now)
        setSide(side, of: node)
        nodeByEndpoint[node.endpoint] = node.index
        nodeByAddress[node.endpoint.ip] = node.index
        needsOneThread = needsOneThread || configuration.peerSources.localNetwork || configuration.reach != nil
        needsOneThread = needsOneThread || hosts.contains { $0 is any SocketHosting }
        node.isRunning = true
        handle(.start, at: node)
        return node
    }

    /// Adds a node with a chain, and starts it.
    ///
    /// - Parameter hosts: capability hosts in addition to the chain.
    @discardableResult
    public func add(
        _ configuration: ChainNodeConfiguration, hosts: [any HostConfiguration] = [],
        store: any KeyValueStore = MemoryStore(), side: Int = 0
    ) throws(NodeError) -> SimulatedNode {
        try add(configuration.node, hosts: [configuration.chain] + hosts, store: store, side: side)
    }

    /// Stops a node as if its process were killed: peers see closed connections, and the store remains.
    public func crash(_ node: SimulatedNode) {
        for (_, connection) in node.connections.sorted(by: { $0.key < $1.key }) {
            perform(.closed(connection.remote, after: connection), of: node)
        }
        trace.add(Trace.Event(.crashed), at: now, node: node.index)
        node.sockets?.closeAll()
        node.sockets = nil
        node.connections = [:]
        node.deferredInputs = []
        node.isRunning = false
        node.scheduledDeadline = nil
        node.incarnation += 1
        lifeObserver?(node)
    }

    /// Starts a crashed node again, with its store.
    public func restart(_ node: SimulatedNode) throws(NodeError) {
        precondition(!node.isRunning)
        node.disk?.repair()
        node.core = try NodeCore(
            configuration: node.configuration, store: node.store, seal: node.seal, random: node.random.fork(),
            now: node.clock.local(now))
        for host in node.hosts { try node.core.register(host, store: node.store) }
        node.isRunning = true
        outages.failures[node.index] = nil
        trace.add(Trace.Event(.restarted), at: now, node: node.index)
        lifeObserver?(node)
        lane.scheduleBehaviour(of: node)
        handle(.start, at: node)
        if node.fault.skew != 0 { handle(.clockSet(offset: .seconds(node.fault.skew)), at: node) }
    }

    /// Makes the trace keep the events with these numbers, in addition to its hash.
    public func record(_ events: Range<UInt64>) { trace.recorded = events }

    /// Runs the network for a span of virtual time.
    public func run(for duration: Duration) {
        let end = now + duration
        if let lookahead {
            while let next = queue.nextMoment, next <= end {
                runWindow(before: min(next + lookahead, end + .nanoseconds(1)))
            }
        } else {
            lane.withSharedResults { while let next = queue.nextMoment, next <= end { step() } }
        }
        lane.now = end
    }

    /// Runs the network until a condition holds, which is checked after every event. Returns false if it doesn't hold
    /// within `limit`.
    public func run(until condition: (Simulation) -> Bool, limit: Duration) -> Bool {
        let end = now + limit
        while !condition(self) {
            guard let next = queue.nextMoment, next <= end else { return false }
            lane.withSharedResults(step)
        }
        return true
    }

    /// Passes one input to a node, as its user would: a transaction, or a peer to connect to.
    public func handle(_ input: NodeInput, at node: SimulatedNode) {
        lane.withSharedResults { lane.handle(input, at: node) }
    }

    /// Makes a node misbehave from now on; nil makes it honest.
    public func setBehaviour(_ behaviour: (any Behaviour)?, of node: SimulatedNode) {
        node.behaviour = behaviour
        node.behaviourGeneration += 1
        lane.scheduleBehaviour(of: node)
    }

    private func step() {
        guard let (at, input) = queue.next() else { return }
        lane.deliver(input, at: at)
        crashHaltedNodes()
    }
}

// Faults of the network and of clocks.
extension Simulation {
    /// The region of a node; nil in a model without regions.
    public func region(of node: SimulatedNode) -> String? { network.regionName(of: node.index) }

    /// Whether a node is behind a NAT, so that others can't dial it.
    public func isBehindNAT(_ node: SimulatedNode) -> Bool { network.isBehindNAT(node.index) }

    /// Puts a node behind a NAT, or takes it out.
    public func setBehindNAT(_ isHidden: Bool, _ node: SimulatedNode) { network.setBehindNAT(node.index, isHidden) }

    /// Sets the bandwidth of a node's access link, in bytes per second.
    public func setLink(of node: SimulatedNode, upload: Double, download: Double) {
        network.setLink(of: node.index, upload: upload, download: download)
    }

    /// Sets a node's side, 0 ..< 64. A side is a group of nodes that `block` can cut off. All nodes start on side 0.
    public func setSide(_ side: Int, of node: SimulatedNode) {
        precondition((0..<VirtualNetwork.maxSides).contains(side))
        network.setSide(side, of: node.index)
    }

    /// Blocks everything that the side `from` sends to the side `to`: one half of a partition. TCP needs
    /// acknowledgements, so connections between the two stall in both directions sooner or later.
    public func block(from: Int, to: Int) { network.setBlocked(from: from, to: to, true) }

    /// Ends all partitions. TCP then sends what it held back.
    public func heal() {
        network.heal()
        releaseStreams()
    }

    func releaseStreams() {
        for node in nodes where node.isRunning && !node.isPaused {
            node.sockets?.releaseStreams()
            for (id, connection) in node.connections.sorted(by: { $0.key < $1.key }) {
                if !network.isBlocked(from: Int(connection.remote.node), to: node.index) {
                    connection.unacknowledged = 0
                }
                if connection.machine.hasBytes { lane.flush(id, connection, of: node) }
            }
        }
    }

    /// Sets the drift of a node's clock, in parts per million.
    public func setDrift(_ partsPerMillion: Int64, of node: SimulatedNode) {
        node.clock.setDrift(partsPerMillion, now: now)
        lane.reschedule(node)
    }

    /// Sets the offset of a node's clock. The clock of a running node can only be set forwards.
    public func setClockOffset(_ offset: Duration, of node: SimulatedNode) {
        let shown = node.clock.local(now)
        precondition(!node.isRunning || now + offset >= shown)
        node.clock.setOffset(offset, now: now)
        lane.reschedule(node)
    }
}
