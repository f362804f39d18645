import Dispatch
package import StarlingSimulator
import Synchronization

/// Syncs a new node from a simulated public network of other clients, with many seeds.
package struct PublicNetworkCampaign: Sendable {
    /// The outcome of one seed. Times are virtual, from the node's start.
    package struct Result: Hashable, Sendable {
        package let seed: UInt64
        package var firstPeer: Duration?
        /// The time at which the first synced peer that serves the state connected.
        package var firstUsefulPeer: Duration?
        /// The end of the slot in which the node first executed the head.
        package var head: Duration?
        /// The number of node records that discovery has received.
        package var records: Int = 0
        /// The number of records received in the first minute. Later the rate falls, as fewer nodes are new.
        package var firstMinuteRecords: Int = 0
        /// The discovery packets that the node sent in the first minute.
        package var firstMinutePackets: Int = 0
        /// The client of each session.
        package var peers: [String] = []
        /// Why the node isn't at the head when the run ends; nil if it is.
        package var stall: String?
        /// All peers are honest, so any penalty or ban is a violation.
        package var penalties: [String] = []
        /// The other clients' request and rate limits that the node has exceeded.
        package var floods: [String] = []

        package var violation: String? { penalties.first ?? floods.first ?? stall }
    }

    /// The valid numbers of live nodes. With fewer, no node on the chain would have a free slot.
    package static let nodeCounts: ClosedRange<Int> = 10_000...500_000

    private let nodes: Int
    private let crypto: Simulation.Crypto
    private let identities: CrowdIdentities

    /// - Parameter nodes: the number of live nodes in discovery. Routing tables also have a tenth as many dead ones.
    package init(nodes: Int, crypto: Simulation.Crypto = .plain) {
        self.nodes = nodes
        self.crypto = crypto
        identities = CrowdIdentities(count: nodes + nodes / 10)
    }

    package func run(seed: UInt64) -> Result {
        do {
            return try PublicNetworkRun(seed: seed, crypto: crypto).run(among: identities, liveCount: nodes)
        } catch {
            return Result(seed: seed, stall: "the run failed: \(error)")
        }
    }

    /// Runs `jobs` seeds at a time.
    ///
    /// - Parameter finished: called as each seed ends, by one thread at a time.
    package func run(seeds: ClosedRange<UInt64>, jobs: Int, finished: @Sendable (Result) -> Void) -> [Result] {
        let remaining = Mutex(seeds.makeIterator())
        let results = Mutex<[Result]>([])
        DispatchQueue.concurrentPerform(iterations: jobs) { _ in
            while let seed = remaining.withLock({ $0.next() }) {
                let result = run(seed: seed)
                results.withLock {
                    $0.append(result)
                    finished(result)
                }
            }
        }
        return results.withLock { $0 }
    }
}
