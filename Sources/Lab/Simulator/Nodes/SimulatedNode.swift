import StarlingDevP2P
import StarlingDiscovery
public import StarlingEthNode
package import StarlingFaults
public import StarlingKeyValue
public import StarlingNodeCore
public import StarlingPrimitives
import StarlingRLP
import StarlingSansIO

/// A complete node in the simulator, with the same `NodeCore` and connections as on real sockets.
public final class SimulatedNode {
    /// The index in `Simulation.nodes`.
    public let index: Int
    /// The configuration that it was added with.
    public private(set) var configuration: NodeConfiguration
    /// The store, which survives crashes.
    public let store: any KeyValueStore
    /// The IP address and port that other nodes reach it at.
    public let endpoint: Endpoint
    /// The node itself. A restart replaces it.
    public internal(set) var core: NodeCore
    /// Whether the node runs: false after a crash.
    public internal(set) var isRunning = false
    /// The node's own clock. Its events and its store have times of this clock, not of the simulation.
    public internal(set) var clock: NodeClock
    /// The node's latest events, the newest last. They are trimmed to `eventLimit` when there are twice as many.
    public internal(set) var events: [NodeEvent] = []
    /// The number of events to keep; 0 for none, if an observer handles them.
    public var eventLimit = 10_000
    /// The bytes and connections of the node so far.
    public internal(set) var traffic = Traffic()
    /// The misbehaviour of the node; nil for an honest one.
    public internal(set) var behaviour: (any Behaviour)?
    private var lastTicket: UInt64 = 0

    package internal(set) var fault = NodeFault()
    /// Change it only between calls of `Simulation.run`.
    package var outage: PartialOutage?
    /// The number of capability messages that it has received.
    package private(set) var messageCount: UInt64 = 0
    /// The number of transactions in these messages, duplicates included.
    package private(set) var transactionCount: UInt64 = 0
    /// Returns the node's total modelled computation time. Any increase during a job is added to the job's duration.
    package var computeTime: (() -> Duration)?
    /// The store, if it can fail.
    let disk: SimulatedDisk?
    /// Which of its capabilities are versions of `eth`.
    private let isEth: [Bool]
    /// The inputs that became due while the node was paused.
    var deferredInputs: [(kind: ScheduledInput.Kind, at: Instant)] = []
    let seal: any PacketSealV4
    private(set) var hosts: [any HostConfiguration]
    /// The number of crashes so far. An incarnation is the node's lifetime from one start to the next crash.
    var incarnation: Int32 = 0
    var behaviourGeneration = 0
    var random: NodeRandom
    var connections: [ConnectionID: VirtualConnection] = [:]
    /// Nil until the node's `SocketProtocol` has its first effect.
    var sockets: VirtualSockets?
    private var acceptedCount: UInt64 = 0
    /// The wake-up that is already scheduled for `core.deadline`, in simulation time.
    var scheduledDeadline: Instant?
    /// The remote ends of closed connections that still have bytes in flight, with the arrival time of the last ones.
    var draining: [(far: Remote, arrival: Instant)] = []

    init(
        index: Int, configuration: NodeConfiguration, hosts: [any HostConfiguration], store: any KeyValueStore,
        seal: any PacketSealV4, core: NodeCore, random: NodeRandom, clock: NodeClock
    ) {
        self.index = index
        self.configuration = configuration
        self.hosts = hosts
        self.store = store
        self.seal = seal
        self.core = core
        self.random = random
        self.clock = clock
        disk = store as? SimulatedDisk
        isEth = core.localHello.capabilities.map { $0.name.name == "eth" }
        endpoint = Endpoint(ip: configuration.advertisedIP, port: configuration.tcpPort)
    }

    /// Replaces the configuration of a stopped node that has only a chain. Its address must stay the same.
    package func reconfigure(_ new: ChainNodeConfiguration) {
        let discovery = configuration.discovery
        configuration = new.node
        configuration.discovery = discovery
        hosts = [new.chain]
    }

    package var isPaused: Bool { fault.life == .paused }

    /// The node's chain. Traps for a node that has none.
    public var chain: EthNode {
        guard let chain = core.host(EthNode.self) else { preconditionFailure("the node has no chain") }
        return chain
    }

    /// Returns a `Remote` for the node's current incarnation.
    func remote(_ connection: ConnectionID = ConnectionID(rawValue: 0)) -> Remote {
        Remote(node: Int32(index), incarnation: incarnation, connection: connection)
    }

    /// Returns an ID for a capability command, unique within this node.
    package func nextTicket() -> UInt64 {
        lastTicket += 1
        return lastTicket
    }

    /// Allocates the ID of an inbound connection.
    func accept() -> ConnectionID {
        acceptedCount += 1
        return ConnectionID(accepted: acceptedCount)
    }

    func recordMessages(_ events: [ConnectionEvent]) {
        for case .message(let index, let id, let payload) in events {
            messageCount += 1
            if isEth.indices.contains(index), isEth[index] { transactionCount += Self.transactions(id: id, payload) }
        }
    }

    /// Counts the transactions in an `eth` message: Transactions is a list, and PooledTransactions a request ID and a list.
    private static func transactions(id: UInt8, _ payload: [UInt8]) -> UInt64 {
        guard id == 0x02 || id == 0x0a else { return 0 }
        var reader = RLPReader(payload)
        guard var list = try? reader.readList() else { return 0 }
        if id == 0x0a {
            guard (try? list.skip()) != nil, let inner = try? list.readList() else { return 0 }
            list = inner
        }
        return UInt64((try? list.countItems()) ?? 0)
    }

    func record(_ event: NodeEvent) {
        guard eventLimit > 0 else { return }
        events.append(event)
        if events.count >= 2 * eventLimit { events.removeFirst(events.count - eventLimit) }
    }
}
