package import StarlingPrimitives

/// The window of blocks that keep their bodies, receipts and access lists.
struct History: Sendable {
    /// The maximum number of heights that one job prunes, so that other jobs aren't starved.
    static let step: UInt64 = 128
    /// The minimum number of heights that justifies a job.
    private static let minStep: UInt64 = 32

    /// The size of the window in blocks; nil for no limit.
    let length: UInt64?
    /// The number of the first block that hasn't been pruned.
    var start: UInt64
    var isPruning = false

    /// Returns the number of the first block that keeps its history when the window ends at `last`.
    func first(at last: UInt64) -> UInt64 {
        guard let length, last >= length else { return start }
        return max(start, last - length + 1)
    }

    /// Whether to prune the blocks below `first` now.
    func isDue(below first: UInt64) -> Bool { !isPruning && length != nil && first >= max(1, start) + Self.minStep }

    /// Returns the block at a public network's merge, below which most peers have pruned their history (EIP-4444); 0
    /// for other networks.
    static func mergeBlock(ofGenesis hash: Hash32) -> UInt64 {
        switch hash {
        case Hash32(hex: "d4e56740f876aef8c010b86a40d5f56745a118d0906a34e69aec8c0db1cb8fa3"): 15_537_393  // mainnet
        case Hash32(hex: "25a5cc106eea7138acab33231d7160d69cb777ee0c2c553fcddf5138993e6dd9"): 1_450_409  // Sepolia
        default: 0
        }
    }
}

extension EthConfiguration {
    /// The block below which backfill downloads nothing.
    package func backfillFloor(ofGenesis hash: Hash32) -> UInt64 {
        history == .max ? 0 : History.mergeBlock(ofGenesis: hash)
    }
}
