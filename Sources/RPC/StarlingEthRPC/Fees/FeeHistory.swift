import Chain
import Foundation
import Primitives
import StarlingJSONRPC
import Storage

/// Computes the result of eth_feeHistory as go-ethereum does, a block with each step.
struct FeeHistory: Scan {
    /// Maximum number of blocks in a response.
    static let maxBlocks: UInt64 = 1024
    static let maxPercentiles = 100

    private let percentiles: [Double]
    /// The next block of a development chain, whose base fee the user may have chosen.
    private let nextBlock: BlockOverrides?
    /// The blocks that aren't read yet; nil if none was asked for.
    private var numbers: ClosedRange<UInt64>?
    private var oldest: UInt64 = 0
    private var rewards: [JSON] = []
    private var baseFees: [JSON] = []
    private var ratios: [JSON] = []
    private var blobFees: [JSON] = []
    private var blobRatios: [JSON] = []

    /// - Throws: if the percentiles aren't ascending numbers from 0 to 100, or if there are more than `maxPercentiles`.
    init(
        _ chain: ChainReader, percentiles: [Double], count: UInt64, newest selector: BlockSelector,
        nextBlock: BlockOverrides? = nil
    ) throws(RPCError) {
        try Self.check(percentiles)
        (self.percentiles, self.nextBlock) = (percentiles, nextBlock)
        guard count > 0 else { return }
        let head = try chain.head().number
        if case .number(let number) = selector, number > head {
            throw .failed("request beyond head block: requested \(number), head \(head)")
        }
        let newest = try chain.header(selector).number
        oldest = newest + 1 - min(count, Self.maxBlocks, newest + 1)
        numbers = oldest...newest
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

    /// A quantity takes some hundred bytes.
    var heldBytes: Int { 128 * (percentiles.count + 4) * baseFees.count }

    mutating func advance(on chain: ChainReader) throws(RPCError) -> Bool {
        guard let numbers else { return true }
        let isLast = numbers.count == 1
        try add(numbers.lowerBound, isLast: isLast, chain)
        if !isLast { self.numbers = numbers.lowerBound + 1...numbers.upperBound }
        return isLast
    }

    private mutating func add(_ number: UInt64, isLast: Bool, _ chain: ChainReader) throws(RPCError) {
        guard let hash = try chain.hash(.number(number)) else { throw .failed("header not found") }
        let header = try chain.header(.hash(hash, mustBeCanonical: false))
        baseFees.append(.quantity(header.baseFeePerGas ?? .zero))
        ratios.append(
            .double(header.gasLimit == 0 ? 0 : Double(header.gasUsed) / Double(header.gasLimit)))
        blobFees.append(.quantity(BlobGas.price(of: header, config: chain.config) ?? .zero))
        blobRatios.append(.double(header.blobRatio(chain.config)))
        if !percentiles.isEmpty { rewards.append(.array(try tips(hash, chain))) }
        guard isLast else { return }
        let next = chain.config.isLondon(number &+ 1) ? GasRules.nextBaseFee(parent: header, config: chain.config) : nil
        let chosen: UInt256? = nextBlock?.number == number &+ 1 ? nextBlock?.baseFee : nil
        baseFees.append(.quantity(chosen ?? next ?? .zero))
        // As in go-ethereum, by the rules of the last block's own time.
        let nextBlob = header.excessBlobGas.flatMap { _ in
            BlobGas.nextPrice(parent: header, time: header.timestamp, config: chain.config)
        }
        blobFees.append(.quantity(nextBlob ?? .zero))
    }

    /// For each percentile of the block's gas, by ascending tip, the tip of the transaction there.
    private func tips(_ hash: Hash32, _ chain: ChainReader) throws(RPCError) -> [JSON] {
        guard let block = try chain.block(.hash(hash, mustBeCanonical: false)) else {
            throw .failed("block \(hash) not found")
        }
        let receipts = try chain.receipts(of: block)
        guard !receipts.isEmpty else { return percentiles.map { _ in .quantity(0) } }
        var before: UInt64 = 0
        var paid: [(tip: UInt256, gas: UInt64, index: Int)] = []
        for (index, receipt) in receipts.enumerated() {
            let tip = block.transactions[index].effectiveTip(baseFee: block.header.baseFeePerGas) ?? .zero
            paid.append((tip, receipt.cumulativeGasUsed &- before, index))
            before = receipt.cumulativeGasUsed
        }
        paid.sort { ($0.tip, $0.index) < ($1.tip, $1.index) }
        var index = 0
        var gas = paid[0].gas
        return percentiles.map { percentile in
            // A percentile is at most 100, so the share fits.
            let threshold = UInt64(Double(block.header.gasUsed) * percentile / 100)
            while gas < threshold, index < paid.count - 1 {
                index += 1
                gas &+= paid[index].gas
            }
            return .quantity(paid[index].tip)
        }
    }

    /// The result, after the last step.
    var json: JSON {
        guard numbers != nil else { return ["oldestBlock": "0x0", "gasUsedRatio": nil] }
        var members = [JSON.Member("oldestBlock", .quantity(oldest))]
        if !percentiles.isEmpty { members.append("reward", .array(rewards)) }
        members.append("baseFeePerGas", .array(baseFees))
        members.append("gasUsedRatio", .array(ratios))
        members.append("baseFeePerBlobGas", .array(blobFees))
        members.append("blobGasUsedRatio", .array(blobRatios))
        return .object(members)
    }
}

extension Header {
    /// The block's blobs as a share of those that it might have; 0 before Cancun.
    fileprivate func blobRatio(_ config: ChainConfig) -> Double {
        guard let used = blobGasUsed, let most = BlobGas.parameters(at: timestamp, config: config)?.max, most > 0 else {
            return 0
        }
        return Double(used) / (Double(most) * Double(GasRules.gasPerBlob))
    }
}
