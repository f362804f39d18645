/// The results of a load test. Each transaction counts once, however often it was sent.
package struct LoadReport: Codable, Sendable, Equatable {
    /// Percentiles of the inclusion latency, in seconds.
    ///
    /// It runs from a transaction's first submission until a node first reported the canonical block that contains it.
    package struct Inclusion: Codable, Sendable, Equatable {
        package let p50: Double
        package let p95: Double
        package let p99: Double
        package let max: Double

        /// Computes nearest-rank percentiles, rounded to milliseconds; nil if `times` is empty.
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
    /// The number of transactions that a node has accepted.
    package var acknowledged = 0
    /// The number of transactions refused at least once, by the first reason. They may have been accepted later.
    package var refused: [String: Int] = [:]
    /// The number of transactions that got no response at least once.
    package var unanswered = 0
    /// The number of transactions in the canonical chain at the end, whether acknowledged or not.
    package var included = 0
    /// The number of `included` transactions that failed in the EVM.
    package var failed = 0
    /// The number of `included` transactions that run code, and whose receipt no node has returned.
    package var unchecked = 0
    /// The number of acknowledged transactions that aren't in the canonical chain at the end.
    package var lost = 0
    /// The number of `lost` transactions that their node still has. They might be included after a longer wait.
    package var waiting = 0
    /// The hashes of the first ten of `lost`.
    package var lostHashes: [String] = []
    package var inclusion: Inclusion?
    /// The number and hash of the canonical head at the end.
    package var height: UInt64?
    package var head: String?
    /// Whether all nodes that responded at the end are on one chain, and have its last block with a transaction of the
    /// load.
    package var agreed = false
    /// Whether two nodes that responded at the end have different blocks at one height.
    package var forked: Bool = false
    /// Whether the run was cancelled. The figures are then those of that moment.
    package var interrupted = false
    /// The duration of the run, including the wait for inclusion.
    package var seconds = 0.0
}

/// The progress of a running load test.
package struct LoadProgress: Sendable {
    package let seconds: Double
    package let sent: Int
    package let acknowledged: Int
    package let refused: Int
    /// The number of transactions in the current canonical chain. A reorg can lower it.
    package let included: Int
}
