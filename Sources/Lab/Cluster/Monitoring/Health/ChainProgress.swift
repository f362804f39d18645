import Foundation

/// Tracks when the chain last produced a block. It uses the cluster's clock, because a node's clock may be skewed and
/// the genesis block has an arbitrary timestamp.
struct ChainProgress {
    /// The highest block number that any node has reported.
    private(set) var height: UInt64 = 0
    private var timestamp: UInt64 = 0
    private var lastBlockSeen: Date?

    /// Records the nodes' heads. A newer timestamp counts as progress too: the node with the highest block may have
    /// stopped, while the others extend a shorter fork.
    mutating func observe(_ statuses: [PolledStatus], at now: Date) {
        let highest: UInt64 = max(height, statuses.map(\.number).max() ?? 0)
        let newest: UInt64 = max(timestamp, statuses.map(\.timestamp).max() ?? 0)
        if lastBlockSeen == nil || highest > height || newest > timestamp { lastBlockSeen = now }
        (height, timestamp) = (highest, newest)
    }

    /// The seconds since the last new block; 0 before the first observation.
    func secondsWithoutBlock(at now: Date) -> Double { lastBlockSeen.map(now.timeIntervalSince) ?? 0 }
}
