import Foundation
import StarlingBlocks
import StarlingJSONRPC
import StarlingKeyValue
import StarlingPrimitives
import StarlingStorage

/// Computes the result of `eth_feeHistory` as go-ethereum does, one block per step.
struct FeeHistory: Scan {
    /// Maximum number of blocks in a response.
    static let maxBlocks: UInt64 = 1024
    /// A request for at most this many of the newest blocks runs as a single `BlockingCall`, without time slices.
    static let maxRecentBlocks: UInt64 = 32
    static let maxPercentiles = 100

    private let cache: HashCache<BlockFees>
    private let percentiles: [Double]
    /// The next block of a development chain, whose base fee the user may have chosen.
    private let nextBlock: BlockOverrides?
    /// The blocks that aren't read yet; nil if there are none to read.
    private var numbers: ClosedRange<UInt64>?
    /// The first block of the result; nil if the request is for zero blocks.
    private var oldest: UInt64?
    private var rewards: [JSON] = []
    private var baseFees: [JSON] = []
    private var ratios: [JSON] = []
    private var blobFees: [JSON] = []
    private var blobRatios: [JSON] = []

    /// - Throws: if the percentiles aren't ascending numbers from 0 to 100, or if there are more than `maxPercentiles`.
    init(
        _ chain: ChainReader, _ cache: HashCache<BlockFees>, percentiles: [Double], count: UInt64,
        newest selector: BlockSelector,
        nextBlock: BlockOverrides? = nil
    ) throws(RPCError) {
        try Self.check(percentiles)
        (self.percentiles, self.nextBlock) = (percentiles, nextBlock)
        self.cache = cache
        guard count > 0 else { return }
        let head = try chain.header(.latest).number
        if case .number(let number) = selector, number > head {
            throw .failed("request beyond head block: requested \(number), head \(head)")
        }
        var newest = try chain.header(selector).number
        // Rewards need bodies, which lag behind headers during a sync. `latest` is then the newest block with a body.
        if !percentiles.isEmpty, let withBody = try selector.blockID(in: chain) { newest = withBody.number }
        numbers = newest + 1 - min(count, Self.maxBlocks, newest + 1)...newest
        oldest = numbers?.lowerBound
    }

    /// Computes the history of the newest `count` blocks from the cache alone; nil if any of them isn't cached.
    init?(
        cached count: UInt64, _ chain: ChainReader, _ cache: HashCache<BlockFees>, percentiles: [Double]
    ) throws(RPCError) {
        try self.init(chain, cache, percentiles: percentiles, count: 0, newest: .latest)
        guard let head = chain.store.store.cachedHeadHash else { return nil }
        var blocks: [BlockFees] = []
        while blocks.count < count, blocks.last?.header.number != 0 {
            let hash = blocks.last?.header.parentHash ?? head
            guard let fees = BlockFees.cached(hash, withTips: !percentiles.isEmpty, cache) else { return nil }
            blocks.append(fees)
        }
        oldest = blocks.last?.header.number
        for fees in blocks.reversed() { add(fees, isLast: fees === blocks.first, chain) }
    }

    private static func check(_ percentiles: [Double]) throws(RPCError) {
        guard percentiles.count <= Self.maxPercentiles else {
            throw .failed("over the query limit \(Self.maxPercentiles)")
        }
        for (index, percentile) in percentiles.enumerated() {
            guard (0...100).contains(percentile) else {
                throw .failed("invalid reward percentile: \(String(format: "%f", percentile))")
            }
            guard index == 0 || percentiles[index - 1] < percentile else {
                let (before, here) = (String(format: "%f", percentiles[index - 1]), String(format: "%f", percentile))
                throw .failed("invalid reward percentile: #\(index - 1):\(before) >= #\(index):\(here)")
            }
        }
    }

    /// An estimate, at 128 bytes per JSON quantity.
    var heldBytes: Int { 128 * (percentiles.count + 4) * baseFees.count }

    mutating func advance(on chain: ChainReader) throws(RPCError) -> Bool {
        guard let numbers else { return true }
        let isLast = numbers.count == 1
        guard let block = try chain.id(.number(numbers.lowerBound)) else { throw .failed("header not found") }
        add(try BlockFees.read(block, withTips: !percentiles.isEmpty, chain, cache), isLast: isLast, chain)
        if !isLast { self.numbers = numbers.lowerBound + 1...numbers.upperBound }
        return isLast
    }

    private mutating func add(_ fees: BlockFees, isLast: Bool, _ chain: ChainReader) {
        baseFees.append(fees.baseFee)
        ratios.append(fees.gasRatio)
        blobFees.append(fees.blobFee)
        blobRatios.append(fees.blobRatio)
        if !percentiles.isEmpty { rewards.append(.array(percentiles.map { .quantity(fees.tip(at: $0)) })) }
        guard isLast else { return }
        let header = fees.header
        let number = header.number
        let next = chain.config.isLondon(number &+ 1) ? GasRules.nextBaseFee(parent: header, config: chain.config) : nil
        let chosen: UInt256? = nextBlock?.number == number &+ 1 ? nextBlock?.baseFee : nil
        baseFees.append(.quantity(chosen ?? next ?? .zero))
        blobFees.append(.quantity(chain.config.blobBaseFee(after: header) ?? .zero))
    }

    /// The result, after the last step.
    var json: JSON {
        guard let oldest else { return ["oldestBlock": "0x0", "gasUsedRatio": nil] }
        var members = [JSON.Member("oldestBlock", .quantity(oldest))]
        if !percentiles.isEmpty { members.append("reward", .array(rewards)) }
        members.append("baseFeePerGas", .array(baseFees))
        members.append("gasUsedRatio", .array(ratios))
        members.append("baseFeePerBlobGas", .array(blobFees))
        members.append("blobGasUsedRatio", .array(blobRatios))
        return .object(members)
    }
}
