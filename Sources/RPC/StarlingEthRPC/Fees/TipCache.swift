import Chain
import KeyValue
import Primitives
import StarlingJSONRPC
import Storage
import Synchronization

/// Suggests a tip from those of the newest blocks, with the algorithm and constants of go-ethereum's gas price oracle.
/// Computed once for each head.
package final class TipCache: Sendable {
    /// Number of blocks that are read.
    private static let blockCount = 20
    /// The number of tips of each block that count, the lowest ones.
    private static let tipsPerBlock = 3
    private static let percentile = 60
    /// Lower tips, in wei, don't count.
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
        let newest = try BlockSelector.latest.blockID(in: chain)?.hash ?? head.hash
        let known = last.withLock { $0 }
        if known.head == newest { return known.tip }
        // Where the base fee is 0, transactions are free.
        let usual = head.header.baseFeePerGas == .zero ? .zero : known.tip
        var tips: [UInt256] = []
        var hash = newest
        for _ in 0..<Self.blockCount {
            guard try chain.hasBody(hash), let block = try chain.block(.hash(hash, mustBeCanonical: false)),
                block.number > 0
            else { break }
            let paid = block.transactions
                .compactMap { $0.effectiveTip(baseFee: block.header.baseFeePerGas) }
                .filter { $0 >= Self.ignoredBelow }
                .sorted()
            // In a block without tips the last suggestion counts.
            tips += paid.isEmpty ? [usual] : paid.prefix(Self.tipsPerBlock)
            hash = block.header.parentHash
        }
        tips.sort()
        let tip = tips.isEmpty ? usual : min(tips[(tips.count - 1) * Self.percentile / 100], Self.maximum)
        last.withLock { $0 = (newest, tip) }
        return tip
    }
}

extension ChainReader {
    fileprivate func hasBody(_ hash: Hash32) throws(RPCError) -> Bool {
        try load { () throws(StorageError) in
            guard let number = try store.number(of: hash) else { return false }
            return try store.hasRecord(in: .bodies, number: number, hash: hash)
        }
    }
}

extension RPCContext {
    package var tips: TipCache { shared.object { TipCache() } }
}
