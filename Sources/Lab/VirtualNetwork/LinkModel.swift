package import StarlingFaults

/// The properties of the virtual network. All its randomness comes from the simulation's seed.
public struct LinkModel: Sendable {
    /// The delays between nodes.
    public enum Distance: Sendable {
        /// Each pair of nodes has a random delay between two bounds, which stays the same during the run.
        case uniform(Duration, Duration)
        /// Each node has a region, chosen by weight. The table has the delays between regions.
        case regions(RegionTable)
    }

    /// The delays between nodes.
    public var distance: Distance
    /// Indices into the region table, assigned to the nodes round-robin; empty if regions are chosen by weight.
    package var placement: [Int] = []
    /// The mean jitter, which is added to every one-way delay. Its distribution is exponential, so most of it is small.
    public var jitter: Duration = .zero
    /// The share of lost packets, 0 ... 1. A lost datagram is gone; TCP retransmits, so its bytes arrive late.
    public var loss: Double = 0
    /// The share of datagrams that arrive twice.
    public var duplication: Double = 0
    /// The share of datagrams that are delayed by up to `reorderingDelay`, so that later ones overtake them.
    public var reordering: Double = 0
    /// The maximum delay of reordered datagrams.
    public var reorderingDelay: Duration = .milliseconds(50)
    /// The upload bandwidth of a node without an `AccessLine`, in bytes per second.
    public var uploadBytesPerSecond: Double
    /// The download bandwidth of a node without an `AccessLine`, in bytes per second.
    public var downloadBytesPerSecond: Double
    /// The access lines of the nodes, chosen by weight. If it is empty, all nodes have the bandwidths above.
    public var lines: [AccessLine] = []
    /// The capacity of an access link's queue, in bytes. While it is full, datagrams are dropped and TCP senders wait.
    public var queueBytes = 4 << 20
    /// The share of nodes behind a NAT. By default, such a node is reachable only by peers to which it has recently
    /// sent a packet.
    public var natShare: Double = 0
    /// The kinds of these NATs, assigned to the nodes round-robin.
    package var natKinds: [NATKind] = [.lenient]
    /// How long a NAT keeps a mapping after its node has sent something (RFC 4787, REQ-5: at least two minutes).
    public var natMemory: Duration = .seconds(120)
    /// The timeout of a dial without a response.
    public var connectTimeout: Duration = .seconds(15)
    /// The duration of a job on the virtual worker thread.
    public var jobDuration: Duration
    /// Whether to use the cost model calibrated on real machines. A job's duration then depends on its signatures and
    /// writes instead of `jobDuration`, TCP has a congestion window, and packet headers use bandwidth.
    package var isMeasured = false

    /// Creates a model in which each pair of nodes has a random delay between two bounds.
    public init(
        minimumDelay: Duration = .milliseconds(5), maximumDelay: Duration = .milliseconds(80),
        loss: Double = 0, bytesPerSecond: Double = 30_000_000, jobDuration: Duration = .milliseconds(2)
    ) {
        distance = .uniform(minimumDelay, maximumDelay)
        self.loss = loss
        uploadBytesPerSecond = bytesPerSecond
        downloadBytesPerSecond = bytesPerSecond
        self.jobDuration = jobDuration
    }

    /// Creates a model in which nodes are spread over regions.
    public init(
        regions: RegionTable, jitter: Duration = .milliseconds(2), bytesPerSecond: Double = 30_000_000,
        jobDuration: Duration = .milliseconds(2)
    ) {
        self.init(bytesPerSecond: bytesPerSecond, jobDuration: jobDuration)
        distance = .regions(regions)
        self.jitter = jitter
    }
}

extension LinkModel {
    /// Assigns the nodes round-robin to the named regions of `RegionTable.world`.
    package mutating func place(in names: [String]) throws(Misstatement) {
        let known = RegionTable.world.regions.map(\.name)
        distance = .regions(.world)
        placement = names.compactMap { known.firstIndex(of: $0) }
        guard placement.count == names.count, !names.isEmpty else {
            throw Misstatement("the regions are \(known.joined(separator: ", "))")
        }
    }

    /// The region name of each of the first `count` nodes; empty if there is no `placement`.
    package func regions(ofNodes count: Int) -> [String] {
        guard case .regions(let table) = distance, !placement.isEmpty else { return [] }
        return (0..<count).map { table.regions[placement[$0 % placement.count]].name }
    }
}
