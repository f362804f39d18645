import StarlingBlocks
import StarlingJSONRPC
import StarlingKeyValue
import StarlingPrimitives
import StarlingStorage

/// One block's part of the result of eth_feeHistory. Wallets ask for the same blocks again and again, so it is cached.
final class BlockFees: Sendable {
    let header: Header
    let baseFee: JSON
    let gasRatio: JSON
    let blobFee: JSON
    let blobRatio: JSON
    /// The priority fees in ascending order, each with the cumulative gas up to it; nil if only the header was read.
    private let tips: [(tip: UInt256, gas: UInt64)]?

    /// Returns the fees of a stored block, from the cache if possible.
    static func read(
        _ block: BlockID, withTips: Bool, _ chain: ChainReader, _ cache: HashCache<BlockFees>
    ) throws(RPCError) -> BlockFees {
        if let fees = cached(block.hash, withTips: withTips, cache) { return fees }
        let fees = try BlockFees(block, withTips: withTips, chain)
        cache.insert(fees, bytes: 1_024 + fees.header.extraData.count + 40 * (fees.tips?.count ?? 0), for: block.hash)
        return fees
    }

    static func cached(_ hash: Hash32, withTips: Bool, _ cache: HashCache<BlockFees>) -> BlockFees? {
        cache[hash].flatMap { $0.tips != nil || !withTips ? $0 : nil }
    }

    private init(_ block: BlockID, withTips: Bool, _ chain: ChainReader) throws(RPCError) {
        guard let header = try chain.header(of: block) else { throw .failed("header not found") }
        let maxBlobs = BlobGas.parameters(at: header.timestamp, config: chain.config)?.max ?? 0
        let maxBlobGas = Double(maxBlobs) * Double(GasRules.gasPerBlob)
        tips = withTips ? try Self.tips(block, chain) : nil
        self.header = header
        baseFee = .quantity(header.baseFeePerGas ?? .zero)
        gasRatio = .double(header.gasLimit == 0 ? 0 : Double(header.gasUsed) / Double(header.gasLimit))
        blobFee = .quantity(BlobGas.price(of: header, config: chain.config) ?? .zero)
        blobRatio = .double(maxBlobs == 0 ? 0 : Double(header.blobGasUsed ?? 0) / maxBlobGas)
    }

    private static func tips(_ id: BlockID, _ chain: ChainReader) throws(RPCError) -> [(tip: UInt256, gas: UInt64)] {
        guard let block = try chain.block(id: id) else { throw .failed("block \(id.hash) not found") }
        var tips = zip(block.transactions, try chain.indexedReceipts(of: block)).map {
            (tip: $0.effectiveTip(baseFee: block.header.baseFeePerGas) ?? .zero, gas: $1.gasUsed)
        }
        tips.sort { $0.tip < $1.tip }
        for index in tips.indices.dropFirst() { tips[index].gas &+= tips[index - 1].gas }
        return tips
    }

    /// Returns the tip at a percentile of the block's gas; zero for an empty block.
    func tip(at percentile: Double) -> UInt256 {
        guard let tips, !tips.isEmpty else { return .zero }
        // A percentile is at most 100, so the threshold fits in 64 bits.
        let threshold = UInt64(Double(header.gasUsed) * percentile / 100)
        var range = 0..<tips.count - 1
        while !range.isEmpty {
            let middle = range.lowerBound + range.count / 2
            range = tips[middle].gas < threshold ? middle + 1..<range.upperBound : range.lowerBound..<middle
        }
        return tips[range.lowerBound].tip
    }
}

extension RPCContext {
    var blockFees: HashCache<BlockFees> { shared.object { HashCache<BlockFees>(maxBytes: 32 << 20) } }
}
