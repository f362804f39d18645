/// What became of the transactions of a load. A transaction counts once, however often it was sent.
package struct LoadReport: Codable, Sendable, Equatable {
    /// Seconds from the first sending until a node showed the block of the final chain that has the transaction.
    package struct Inclusion: Codable, Sendable, Equatable {
        package let p50: Double
        package let p95: Double
        package let p99: Double
        package let max: Double

        /// By the nearest rank, to the millisecond; nil without times.
        init?(_ times: [Double]) {
            guard !times.isEmpty else { return nil }
            let sorted = times.sorted()
            func rank(_ percent: Int) -> Double {
                (sorted[(sorted.count * percent + 99) / 100 - 1] * 1000).rounded() / 1000
            }
            (p50, p95, p99, max) = (rank(50), rank(95), rank(99), rank(100))
        }
    }

    package var planned = 0
    package var sent = 0
    /// Those that a node has accepted.
    package var acknowledged = 0
    /// Those that a node has refused at least once, by the first reason. They may have been accepted later.
    package var refused: [String: Int] = [:]
    /// Those that got no response at least once.
    package var unanswered = 0
    /// Those in the final chain, acknowledged or not.
    package var included = 0
    /// Those that were acknowledged, and aren't in the final chain.
    package var lost = 0
    /// Those of `lost` that their node still has: a longer wait might see them included.
    package var waiting = 0
    /// The hashes of the first ten of `lost`.
    package var lostHashes: [String] = []
    package var inclusion: Inclusion?
    /// The number and hash of the final chain's head.
    package var height: UInt64?
    package var head: String?
    /// Whether all nodes that responded at the end have the final chain, up to its last transaction of the load.
    package var agreed = false
    /// Whether the run was cancelled. The figures are then those of that moment.
    package var interrupted = false
    /// The length of the run with the wait.
    package var seconds = 0.0
}

/// How a running load stands.
package struct LoadProgress: Sendable {
    package let seconds: Double
    package let sent: Int
    package let acknowledged: Int
    package let refused: Int
    /// Those in the chain that counts now. A reorganization can lower it.
    package let included: Int
}
