import StarlingBlocks
import StarlingGossip
package import StarlingJSONRPC
import StarlingPrimitives
import StarlingRLP
import StarlingStorage

extension RPCMethod {
    package static let ethTransactions: [RPCMethod] = [
        RPCMethod(
            "eth_sendRawTransaction", ["transaction"],
            "Submits a signed transaction to the pool, which broadcasts it, and returns its hash.", .together(send)),
        RPCMethod(
            "eth_sendRawTransactionSync", ["transaction", "timeout?"],
            "Submits a signed transaction and waits for its receipt (EIP-7966). "
                + "Fails with error 4 and the hash after `timeout` milliseconds (default 20,000).",
            .write { (context, arguments) async throws(RPCError) in try await sendAndWait(context, arguments) }),
        RPCMethod(
            "eth_getTransactionByHash", ["hash"], "Returns a mined or pooled transaction, or null if it is unknown.",
            .write { (context, arguments) async throws(RPCError) in
                try await transactionText(try arguments.hash(0), context)
            }),
        RPCMethod(
            "eth_getTransactionByBlockNumberAndIndex", ["block", "index"],
            "Returns a transaction by block and index, or null if there is none.",
            readText: { (chain, arguments) throws(RPCError) in
                try chain.transactionText(try arguments.blockNumber(0), at: try arguments.quantity(1))
            }, work: .lookup),
        RPCMethod(
            "eth_getTransactionByBlockHashAndIndex", ["hash", "index"],
            "Returns a transaction by block and index, or null if there is none.",
            readText: { (chain, arguments) throws(RPCError) in
                let selector = BlockSelector.hash(try arguments.hash(0), mustBeCanonical: false)
                return try chain.transactionText(selector, at: try arguments.quantity(1))
            }, work: .lookup),
        RPCMethod(
            "eth_getTransactionReceipt", ["hash"], "Returns a transaction's receipt, or null if it isn't mined.",
            .readThenAsk(
                .point,
                { (chain, arguments) throws(RPCError) in
                    try chain.receiptText(try arguments.hash(0), isUnmined: false) ?? JSON.null.encoded
                },
                { (context, arguments) async throws(RPCError) in
                    // During a backfill, a wallet that waits for a pooled transaction must still get null.
                    let hash: Hash32 = try arguments.hash(0)
                    let isUnmined: Bool = await context.node.status(of: hash)?.isUnmined ?? false
                    return try await context.read { (chain) throws(RPCError) in
                        try chain.receiptText(hash, isUnmined: isUnmined) ?? JSON.null.encoded
                    }
                })),
        encoded("eth_getRawTransactionByHash"),
        RPCMethod(
            "eth_getRawTransactionByBlockNumberAndIndex", ["block", "index"],
            "Returns an encoded transaction by block and index, or `0x` if there is none."
        ) { (chain, arguments) throws(RPCError) in
            try chain.encodedTransaction(try arguments.blockNumber(0), at: try arguments.quantity(1))
        },
        RPCMethod(
            "eth_getRawTransactionByBlockHashAndIndex", ["hash", "index"],
            "Returns an encoded transaction by block and index, or `0x` if there is none."
        ) { (chain, arguments) throws(RPCError) in
            let selector = BlockSelector.hash(try arguments.hash(0), mustBeCanonical: false)
            return try chain.encodedTransaction(selector, at: try arguments.quantity(1))
        },
    ]

    /// Creates a method that returns a signed transaction's encoding, without blobs.
    package static func encoded(_ name: String) -> RPCMethod {
        RPCMethod(name, ["hash"], "Returns the encoding of a mined or pooled transaction, or `0x` if it is unknown.") {
            (context, arguments) async throws(RPCError) in
            let hash = try arguments.hash(0)
            if let pooled = await context.node.pooledTransaction(hash) { return .data(pooled.encoded) }
            return try await context.read { (chain) throws(RPCError) in
                .data(try chain.minedTransaction(hash)?.transaction.encoded ?? [])
            }
        }
    }

    private static func transactionText(_ hash: Hash32, _ context: RPCContext) async throws(RPCError) -> [UInt8] {
        // Check the pool first. A transaction leaves the pool only after its block is stored, so this order can't miss
        // it.
        let pooled: Transaction? = await context.node.pooledTransaction(hash)
        return try await context.read { (chain) throws(RPCError) in
            if let mined: MinedTransaction = try chain.minedTransaction(hash, isUnmined: pooled != nil) {
                return chain.transactionText(mined)
            }
            guard let pooled else { return JSON.null.encoded }
            let sender: Address? = chain.recoverSender(of: pooled, in: nil)
            return JSONWriter.text { $0.transaction(pooled, in: nil, sender: sender) }
        }
    }

    /// Submits a transaction, and returns the text of its receipt.
    private static func sendAndWait(_ context: RPCContext, _ arguments: RPCArguments) async throws(RPCError) -> [UInt8]
    {
        let wait = Duration.milliseconds(min(try arguments.optionalCount(1) ?? 20_000, 60_000))
        let end = ContinuousClock.now + wait
        let hash = try await context.node.submit(try transaction(arguments, context))
        while true {
            let receipt: [UInt8]? = try await context.read { (chain) throws(RPCError) in
                try chain.receiptText(hash, isUnmined: true)
            }
            if let receipt { return receipt }
            let pause = min(Duration.milliseconds(100), ContinuousClock.now.duration(to: end))
            guard pause > .zero, (try? await Task.sleep(for: pause)) != nil else { throw .notMined(hash, wait) }
        }
    }

    @Sendable private static func send(_ context: RPCContext, _ calls: [RPCArguments]) async -> [Result<JSON, RPCError>]
    {
        let decoded = calls.map { arguments in Result { () throws(RPCError) in try transaction(arguments, context) } }
        // Validate on the event loop only with the built-in EVM: another executor may block on an external plugin.
        let budget: InlineBudget? = context.hasOwnEVM ? context.workers.inlineBudget : nil
        var results = await context.node.submit(all: decoded.compactMap { try? $0.get() }, budget: budget)[...]
        return decoded.map { $0.flatMap { _ in results.removeFirst() }.map { .data($0) } }
    }

    /// Decodes a transaction as go-ethereum does, with its errors.
    private static func transaction(_ arguments: RPCArguments, _ context: RPCContext) throws(RPCError)
        -> PooledTransaction
    {
        let bytes = try arguments.bytes(0)
        guard let first = bytes.first else { throw .failed("typed transaction too short") }
        // Only unknown types are rejected here. The pool rejects known types that this node can't execute or verify.
        guard first >= 0xc0 || first > 0 && TransactionType(rawValue: first) != nil else {
            throw .failed("transaction type not supported")
        }
        let transaction: PooledTransaction
        do throws(RLPError) {
            transaction = try PooledTransaction(encoded: bytes[...])
        } catch {
            throw .failed("rlp: \(error)")
        }
        guard transaction.transaction.chainID != nil || context.node.profile.allowsUnprotectedTransactions else {
            throw .failed("only replay-protected (EIP-155) transactions allowed over RPC")
        }
        return transaction
    }
}

extension ChainReader {
    fileprivate func transactionText(_ mined: MinedTransaction) -> [UInt8] {
        let sender: Address? = sender(of: mined)
        return JSONWriter.text { $0.transaction(mined.transaction, in: TransactionPosition(mined), sender: sender) }
    }

    fileprivate func transactionText(_ selector: BlockSelector, at index: UInt64) throws(RPCError) -> [UInt8] {
        try minedTransaction(in: selector, at: index).map { transactionText($0) } ?? JSON.null.encoded
    }

    fileprivate func encodedTransaction(_ selector: BlockSelector, at index: UInt64) throws(RPCError) -> JSON {
        .data(try minedTransaction(in: selector, at: index)?.transaction.encoded ?? [])
    }

    /// Returns nil if the transaction isn't in the chain.
    fileprivate func receiptText(_ hash: Hash32, isUnmined: Bool) throws(RPCError) -> [UInt8]? {
        guard let mined: MinedTransaction = try minedTransaction(hash, isUnmined: isUnmined) else { return nil }
        let (receipt, sender): (IndexedReceipt, Address?) = (try receipt(of: mined), sender(of: mined))
        return JSONWriter.text { $0.receipt(receipt, at: TransactionPosition(mined), sender: sender, config: config) }
    }
}

extension RPCError {
    /// The timeout error of `eth_sendRawTransactionSync` (EIP-7966). The transaction stays in the pool.
    fileprivate static func notMined(_ hash: Hash32, _ wait: Duration) -> RPCError {
        var error = RPCError(
            code: 4,
            message: "The transaction was added to the transaction pool but wasn't processed in \(wait.goText)")
        error.data = hash.bytes
        return error
    }
}
