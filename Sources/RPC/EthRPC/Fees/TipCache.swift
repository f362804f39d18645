import StarlingBlocks
import StarlingJSONRPC
import StarlingPrimitives
import StarlingStorage
import Synchronization

/// Suggests a priority fee (tip), with the algorithm and constants of go-ethereum's gas price oracle.
///
/// The suggestion is cached until the head changes.
package final class TipCache: Sendable {
    /// Number of blocks that are read.
    private static let blockCount = 20
    /// The number of tips sampled from each block, starting with the lowest.
    private static let tipsPerBlock = 3
    private static let percentile = 60
    /// Tips below this value, in wei, are ignored.
    private static let ignoredBelow: UInt256 = 2
    /// The suggestion while no block has a transaction, in wei.
    private static let initial: UInt256 = 1_000_000
    /// Maximum suggestion in wei.
    private static let maximum: UInt256 = 500_000_000_000

    private let last = Mutex<(head: Hash32, tip: UInt256)>((.zero, initial))

    init() {}

    /// The suggestion at this head, in wei.
    ///
    /// - Complexity: reads 20 blocks at each new head.
    func suggestion(for head: ChainHead, _ chain: ChainReader) throws(RPCError) -> UInt256 {
        // During a sync, the newest blocks and the older ones may both lack their bodies.
        let newest = try BlockSelector.latest.blockID(in: chain) ?? head.id
        let known = last.withLock { $0 }
        if known.head == newest.hash { return known.tip }
        // If the base fee is 0, transactions are free, so the fallback is a tip of 0.
        let usual = head.header.baseFeePerGas == .zero ? .zero : known.tip
        var tips: [UInt256] = []
        var id = newest
        for _ in 0..<Self.blockCount {
            guard id.number > 0, let block = try chain.availableBlock(id) else { break }
            let paid = block.transactions
                .compactMap { $0.effectiveTip(baseFee: block.header.baseFeePerGas) }
                .filter { $0 >= Self.ignoredBelow }
                .sorted()
            // A block without usable tips contributes the fallback, which is normally the previous suggestion.
            tips += paid.isEmpty ? [usual] : paid.prefix(Self.tipsPerBlock)
            id = BlockID(number: id.number - 1, hash: block.header.parentHash)
        }
        tips.sort()
        let tip = tips.isEmpty ? usual : min(tips[(tips.count - 1) * Self.percentile / 100], Self.maximum)
        last.withLock { $0 = (newest.hash, tip) }
        return tip
    }
}

extension RPCContext {
    package var tips: TipCache { shared.object { TipCache() } }
}
