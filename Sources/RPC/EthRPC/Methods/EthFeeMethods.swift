import StarlingBlocks
package import StarlingJSONRPC
package import StarlingPrimitives
import StarlingStorage

extension RPCMethod {
    package static let ethFees: [RPCMethod] = [
        RPCMethod("eth_baseFee", [], "Returns the next block's base fee in wei, or null before London.") {
            (context, _) async throws(RPCError) in
            if let next = await context.node.development?.nextBlock { return .optional(next.baseFee) { .quantity($0) } }
            return try await context.read { (chain) throws(RPCError) in
                let head = try chain.head().header
                guard chain.config.isLondon(head.number + 1) else { return nil }
                return .optional(GasRules.nextBaseFee(parent: head, config: chain.config)) { .quantity($0) }
            }
        },
        RPCMethod("eth_blobBaseFee", [], "Returns the next block's blob base fee in wei, or null before Cancun.") {
            (chain, _) throws(RPCError) in
            .optional(chain.config.blobBaseFee(after: try chain.head().header)) { .quantity($0) }
        },
        RPCMethod(
            "eth_gasPrice", [], "Returns a suggested gas price in wei: the base fee plus a priority fee."
        ) { (context, _) async throws(RPCError) in
            .quantity(try await context.suggestedGasPrice())
        },
        RPCMethod(
            "eth_maxPriorityFeePerGas", [], "Returns a suggested priority fee in wei."
        ) { (context, _) async throws(RPCError) in
            let tips = context.tips
            return .quantity(
                try await context.read { (chain) throws(RPCError) in
                    try tips.suggestion(for: try chain.head(), chain)
                })
        },
        RPCMethod(
            "eth_feeHistory", ["count", "newest", "percentiles?"],
            "Returns base fees, gas used ratios and priority fees for up to 1,024 blocks, "
                + "their blob equivalents, and the next block's base fees.",
            .readOrAsk(recentFeeHistory, feeHistory)),
    ]

    /// The fast path for wallets, which request a few of the newest blocks. They are usually cached; otherwise a worker
    /// thread reads them in one call.
    @Sendable private static func recentFeeHistory(_ context: RPCContext, _ arguments: RPCArguments) -> BlockingCall? {
        guard context.node.development == nil, (try? arguments.blockNumber(1)) == .latest,
            let count = try? arguments.count(0),
            count <= FeeHistory.maxRecentBlocks, arguments[2]?.array?.count ?? 0 <= FeeHistory.maxPercentiles
        else { return nil }
        let cache = context.blockFees
        var call = BlockingCall(.scan) { (chain, isOver) throws(RPCError) in
            var scan = try FeeHistory(
                chain, cache, percentiles: arguments.percentiles(2), count: count, newest: .latest)
            while try !scan.advance(on: chain) { if isOver() { throw .stopping } }
            return scan.json.encoded
        }
        call.cached = { try? FeeHistory(cached: count, $0, cache, percentiles: arguments.percentiles(2))?.json.encoded }
        return call
    }

    @Sendable private static func feeHistory(_ context: RPCContext, _ arguments: RPCArguments) async throws(RPCError)
        -> JSON
    {
        let percentiles = try arguments.percentiles(2)
        let (count, newest) = (try arguments.count(0), try arguments.blockNumber(1))
        let next = await context.node.development?.nextBlock
        let cache = context.blockFees
        return try await context.complete { (chain) throws(RPCError) in
            try FeeHistory(chain, cache, percentiles: percentiles, count: count, newest: newest, nextBlock: next)
        }.json
    }
}

extension RPCContext {
    /// The result of `eth_gasPrice`.
    package func suggestedGasPrice() async throws(RPCError) -> UInt256 {
        let tips = tips
        let nextBaseFee = await node.development?.nextBlock.baseFee ?? .zero
        let minimum = await node.development?.minGasPrice ?? .zero
        return try await read { (chain) throws(RPCError) in
            let head = try chain.head()
            let baseFee = max(head.header.baseFeePerGas ?? .zero, nextBaseFee)
            return max(try tips.suggestion(for: head, chain) &+ baseFee, minimum)
        }
    }
}
