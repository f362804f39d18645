import StarlingBlocks
package import StarlingJSONRPC
import StarlingKeyValue
import StarlingPrimitives
import StarlingStorage

extension RPCMethod {
    package static let ethBlocks: [RPCMethod] = [
        block("eth_getBlockByNumber", "block", "number or tag") { (arguments) throws(RPCError) in
            try arguments.blockNumber(0)
        },
        block("eth_getBlockByHash", "hash", "hash") { (arguments) throws(RPCError) in try arguments.blockHash(0) },
        RPCMethod(
            "eth_getHeaderByNumber", ["block"], "Returns a header by block number or tag, or null if it is unknown.",
            .write { (context, arguments) async throws(RPCError) in
                let selector: BlockSelector = try arguments.blockNumber(0)
                // Only a development chain has a pending header.
                guard selector != .pending || context.node.development != nil else { return JSON.null.encoded }
                return try await context.including(selector).read(.lookup) { (chain) throws(RPCError) in
                    try chain.headerText(selector)
                }
            }),
        RPCMethod(
            "eth_getHeaderByHash", ["hash"], "Returns a header by block hash, or null if it is unknown.",
            readText: { (chain, arguments) throws(RPCError) in try chain.headerText(try arguments.blockHash(0)) },
            work: .lookup),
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
            readText: { (chain, arguments) throws(RPCError) in try chain.receiptsText(try arguments.block(0)) },
            work: .scan),
        RPCMethod(
            "eth_getLogs", ["filter"],
            "Returns the logs that match a filter: `address`, `topics`, "
                + "and either `blockHash` or `fromBlock` and `toBlock`, which may not exceed the head.",
            .write { (context, arguments) async throws(RPCError) in
                let filter = try await context.decode(for: .scan) { () throws(RPCError) in try arguments.logFilter(0) }
                return try await context.complete { (chain) throws(RPCError) in try LogScan(filter, chain) }.text
            }),
        RPCMethod(
            "eth_getBlockAccessList", ["block"],
            "Returns a block access list (EIP-7928), or null for `pending` and unknown blocks.", work: .scan
        ) { (chain, arguments) throws(RPCError) in
            let selector: BlockSelector = try arguments.block(0)
            guard selector != .pending, let header = try chain.knownHeader(selector) else { return nil }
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
            "Returns an uncle by block and index, without its body, or null if there is none.",
            readText: { (chain, arguments) throws(RPCError) in
                try chain.ommerText(of: try arguments.blockNumber(0), at: try arguments.quantity(1))
            }, work: .lookup),
        RPCMethod(
            "eth_getUncleByBlockHashAndIndex", ["hash", "index"],
            "Returns an uncle by block and index, without its body, or null if there is none.",
            readText: { (chain, arguments) throws(RPCError) in
                try chain.ommerText(of: try arguments.blockHash(0), at: try arguments.quantity(1))
            }, work: .lookup),
    ]

    /// A method that returns a block.
    private static func block(
        _ name: String, _ parameter: String, _ kind: String,
        _ selector: @escaping @Sendable (RPCArguments) throws(RPCError) -> BlockSelector
    ) -> RPCMethod {
        RPCMethod(
            name, [parameter, "full?"],
            "Returns a block by \(kind), or null if it is unknown. "
                + "Transactions are objects if `full` is true, and otherwise hashes.",
            readText: { (chain, arguments) throws(RPCError) in
                try chain.blockText(try selector(arguments), isFull: try arguments.flag(1))
            }, work: .lookup)
    }
}

extension RPCArguments {
    fileprivate func blockHash(_ index: Int) throws(RPCError) -> BlockSelector {
        .hash(try hash(index), mustBeCanonical: false)
    }
}

extension ChainReader {
    fileprivate func headerText(_ selector: BlockSelector) throws(RPCError) -> [UInt8] {
        guard let header: Header = try knownHeader(selector) else { return JSON.null.encoded }
        return JSONWriter.text { $0.header(header) }
    }

    fileprivate func blockText(_ selector: BlockSelector, isFull: Bool) throws(RPCError) -> [UInt8] {
        guard let block: Block = try block(selector) else { return JSON.null.encoded }
        // Total difficulty is meaningless on proof-of-stake networks, and execution-apis doesn't define it.
        let total: UInt256? = try load { () throws(StorageError) in
            config.terminalTotalDifficulty == nil ? try store.totalDifficulty(of: block.id) : nil
        }
        let senders: [Address?]? = isFull ? senders(of: block) : nil
        // Estimate the size: two hex digits per byte, plus each transaction's member names and position.
        let count: Int = block.transactions.count
        let capacity: Int = 4096 + (isFull ? 2 * block.approximateBytes + 600 * count : 70 * count)
        return JSONWriter.text(capacity: capacity) { $0.block(block, totalDifficulty: total, senders: senders) }
    }

    fileprivate func receiptsText(_ selector: BlockSelector) throws(RPCError) -> [UInt8] {
        guard let block: Block = try block(selector) else { return JSON.null.encoded }
        let receipts: [IndexedReceipt] = try indexedReceipts(of: block)
        let senders: [Address?] = senders(of: block)
        return JSONWriter.text(capacity: JSONWriter.receiptBytes * receipts.count) {
            $0.receipts(receipts, at: Array(receipts.indices), of: block, senders: senders, config: config)
        }
    }

    fileprivate func ommerText(of selector: BlockSelector, at index: UInt64) throws(RPCError) -> [UInt8] {
        guard let ommers = try block(selector)?.body.ommers, let index = Int(exactly: index),
            ommers.indices.contains(index)
        else { return JSON.null.encoded }
        return JSONWriter.text { $0.ommer(ommers[index]) }
    }
}
