import Chain
package import StarlingJSONRPC

extension RPCMethod {
    package static let ethBlocks: [RPCMethod] = [
        block("eth_getBlockByNumber", "block", "number or tag") { (arguments) throws(RPCError) in
            try arguments.blockNumber(0)
        },
        block("eth_getBlockByHash", "hash", "hash") { (arguments) throws(RPCError) in try arguments.blockHash(0) },
        RPCMethod(
            "eth_getHeaderByNumber", ["block"], "Returns a header by block number or tag, or null if it is unknown."
        ) {
            (chain, arguments) throws(RPCError) in
            .optional(try chain.knownHeader(try arguments.blockNumber(0))) { .header($0) }
        },
        RPCMethod("eth_getHeaderByHash", ["hash"], "Returns a header by block hash, or null if it is unknown.") {
            (chain, arguments) throws(RPCError) in
            .optional(try chain.knownHeader(try arguments.blockHash(0))) { .header($0) }
        },
        RPCMethod(
            "eth_getBlockTransactionCountByNumber", ["block"], "Returns the number of transactions in a block."
        ) { (chain, arguments) throws(RPCError) in
            .optional(try chain.block(try arguments.blockNumber(0))) { .quantity($0.transactions.count) }
        },
        RPCMethod(
            "eth_getBlockTransactionCountByHash", ["hash"], "Returns the number of transactions in a block."
        ) { (chain, arguments) throws(RPCError) in
            .optional(try chain.block(try arguments.blockHash(0))) { .quantity($0.transactions.count) }
        },
        RPCMethod(
            "eth_getBlockReceipts", ["block"], "Returns a block's receipts, or null if the block is unknown.",
            work: .scan
        ) { (chain, arguments) throws(RPCError) in
            guard let block = try chain.block(try arguments.block(0)) else { return nil }
            return .array(JSON.receipts(try chain.receipts(of: block), of: block, config: chain.config))
        },
        RPCMethod(
            "eth_getLogs", ["filter"],
            "Returns the logs that match a filter: `address`, `topics`, "
                + "and either `blockHash` or `fromBlock` and `toBlock` (at most 100,000 blocks).",
            .write { (context, arguments) async throws(RPCError) in
                let filter = try arguments.logFilter(0)
                let scan = try await context.read { (chain) throws(RPCError) in try LogScan(filter, chain) }
                return try await context.complete(scan).text
            }),
        RPCMethod(
            "eth_getBlockAccessList", ["block"],
            "Returns a block access list (EIP-7928), or null if the block is unknown.", work: .scan
        ) { (chain, arguments) throws(RPCError) in
            guard let header = try chain.knownHeader(try arguments.block(0)) else { return nil }
            return try .accessList(try chain.accessList(of: header))
        },
        RPCMethod(
            "eth_getUncleCountByBlockNumber", ["block"], "Returns the number of uncles in a block."
        ) { (chain, arguments) throws(RPCError) in
            .optional(try chain.block(try arguments.blockNumber(0))) { .quantity($0.body.ommers.count) }
        },
        RPCMethod(
            "eth_getUncleCountByBlockHash", ["hash"], "Returns the number of uncles in a block."
        ) { (chain, arguments) throws(RPCError) in
            .optional(try chain.block(try arguments.blockHash(0))) { .quantity($0.body.ommers.count) }
        },
        RPCMethod(
            "eth_getUncleByBlockNumberAndIndex", ["block", "index"],
            "Returns an uncle by block and index, without its body, or null if there is none."
        ) { (chain, arguments) throws(RPCError) in
            try chain.ommer(of: try arguments.blockNumber(0), at: try arguments.quantity(1))
        },
        RPCMethod(
            "eth_getUncleByBlockHashAndIndex", ["hash", "index"],
            "Returns an uncle by block and index, without its body, or null if there is none."
        ) { (chain, arguments) throws(RPCError) in
            try chain.ommer(of: try arguments.blockHash(0), at: try arguments.quantity(1))
        },
    ]

    /// A method that shows a block. With all of its transactions it takes a while, since their senders are computed.
    private static func block(
        _ name: String, _ parameter: String, _ kind: String,
        _ selector: @escaping @Sendable (RPCArguments) throws(RPCError) -> BlockSelector
    ) -> RPCMethod {
        RPCMethod(
            name, [parameter, "full?"],
            "Returns a block by \(kind), or null if it is unknown. "
                + "Transactions are objects if `full` is true, and otherwise hashes.",
            .write { (context, arguments) async throws(RPCError) in
                let (selector, isFull) = (try selector(arguments), try arguments.flag(1))
                return try await context.read(isFull ? .scan : .lookup) { (chain) throws(RPCError) in
                    try chain.blockObject(selector, isFull: isFull).encoded
                }
            })
    }
}

extension RPCArguments {
    fileprivate func blockHash(_ index: Int) throws(RPCError) -> BlockSelector {
        .hash(try hash(index), mustBeCanonical: false)
    }
}

extension ChainReader {
    fileprivate func blockObject(_ selector: BlockSelector, isFull: Bool) throws(RPCError) -> JSON {
        guard let block = try block(selector) else { return nil }
        // It has no meaning on a chain that proof of stake has taken over, and execution-apis doesn't know it.
        let total = config.terminalTotalDifficulty == nil ? try totalDifficulty(block.hash) : nil
        return .block(block, isFull: isFull, totalDifficulty: total, config: config)
    }

    fileprivate func ommer(of selector: BlockSelector, at index: UInt64) throws(RPCError) -> JSON {
        guard let ommers = try block(selector)?.body.ommers, let index = Int(exactly: index),
            ommers.indices.contains(index)
        else { return nil }
        return .ommer(ommers[index])
    }
}
