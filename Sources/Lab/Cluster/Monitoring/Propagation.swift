/// Block propagation times, measured from the first node that has a block. All nodes share one machine's clock.
///
/// Under Clique that node is the block's signer. Under a BFT consensus every validator that collects a quorum of
/// commits completes the block itself, and the first to do so is the origin.
struct Propagation {
    struct Origin {
        let number: UInt64
        let node: Int
        /// Milliseconds since the Unix epoch.
        let milliseconds: Double
    }

    /// The origin of each recent block that a node of the cluster has completed, by hash.
    private(set) var origins: [String: Origin] = [:]
    private let arrivals: [[String: PolledStatus.Arrival]]
    private static let window: Int = 32

    /// - Parameter arrivals: each node's recent blocks, by hash.
    init(_ arrivals: [[String: PolledStatus.Arrival]]) {
        self.arrivals = arrivals
        for (node, blocks) in arrivals.enumerated() {
            for (hash, arrival) in blocks
            where arrival.isSealedHere && arrival.milliseconds < origins[hash]?.milliseconds ?? .infinity {
                origins[hash] = Origin(number: arrival.number, node: node, milliseconds: arrival.milliseconds)
            }
        }
    }

    /// The milliseconds after which a node had a block: 0 for its origin. Nil if the node lacks the block, or had it
    /// before the known origin, which happens until the true origin has been polled.
    func delay(of hash: String, at node: Int) -> Double? {
        guard let origin = origins[hash], let arrival = arrivals[node][hash],
            arrival.milliseconds >= origin.milliseconds
        else { return nil }
        return arrival.milliseconds - origin.milliseconds
    }

    /// A node's latest propagation delay and the median of its last 32, in milliseconds; nil if there is none yet.
    ///
    /// Blocks that originate at the node itself don't count.
    func figures(of node: Int) -> (last: Double, median: Double)? {
        let recent: [Double] = arrivals[node].filter { origins[$0.key]?.node != node }
            .sorted { ($0.value.number, $0.key) < ($1.value.number, $1.key) }
            .compactMap { delay(of: $0.key, at: node) }.suffix(Self.window)
        return recent.last.map { ($0, recent.sorted()[recent.count / 2]) }
    }
}
