import Primitives

/// Which blocks keep their bodies, receipts and access lists.
struct History: Sendable {
    /// The maximum number of heights that one job drops, so that other jobs get their turn.
    static let step: UInt64 = 128
    /// It isn't worth a job to drop fewer.
    private static let minStep: UInt64 = 32

    /// The number of the newest blocks that keep them; nil for all.
    let length: UInt64?
    /// The number of the first block whose history wasn't dropped.
    var start: UInt64
    var isDropping = false

    /// The number of the first block that keeps its history.
    func first(at last: UInt64) -> UInt64 {
        guard let length, last >= length else { return start }
        return max(start, last - length + 1)
    }

    /// Whether blocks below a number have to lose their history now.
    func isDue(below first: UInt64) -> Bool { !isDropping && length != nil && first >= max(1, start) + Self.minStep }

    /// Returns the last proof-of-work block of a public network, below which most peers have pruned their history (EIP-4444);
    /// 0 for other networks.
    static func mergeBlock(ofGenesis hash: Hash32) -> UInt64 {
        switch hash {
        case Hash32(hex: "d4e56740f876aef8c010b86a40d5f56745a118d0906a34e69aec8c0db1cb8fa3"): 15_537_393  // mainnet
        case Hash32(hex: "25a5cc106eea7138acab33231d7160d69cb777ee0c2c553fcddf5138993e6dd9"): 1_450_409  // Sepolia
        default: 0
        }
    }
}
