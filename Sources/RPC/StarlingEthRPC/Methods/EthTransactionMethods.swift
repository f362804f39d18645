import Chain
import Primitives
import RLP
package import StarlingJSONRPC

extension RPCMethod {
    package static let ethTransactions: [RPCMethod] = [
        RPCMethod(
            "eth_sendRawTransaction", ["transaction"],
            "Submits a signed transaction to the pool, which broadcasts it, and returns its hash.", .together(send)),
        RPCMethod(
            "eth_sendRawTransactionSync", ["transaction", "timeout?"],
            "Submits a signed transaction and waits for its receipt (EIP-7966). "
                + "Fails with error 4 and the hash after `timeout` milliseconds (default 20,000)."
        ) { (context, arguments) async throws(RPCError) in
            let wait = Duration.milliseconds(min(try arguments.optionalCount(1) ?? 20_000, 60_000))
            let end = ContinuousClock.now + wait
            let hash = try await context.node.submit(try transaction(arguments, context))
            while true {
                let receipt = try await context.read { (chain) throws(RPCError) in try chain.receiptObject(hash) }
                if receipt != .null { return receipt }
                let pause = min(Duration.milliseconds(100), ContinuousClock.now.duration(to: end))
                guard pause > .zero, (try? await Task.sleep(for: pause)) != nil else { throw .notMined(hash, wait) }
            }
        },
        RPCMethod(
            "eth_getTransactionByHash", ["hash"],
            "Returns a mined or pooled transaction, or null if it is unknown."
        ) { (context, arguments) async throws(RPCError) in
            let hash = try arguments.hash(0)
            // The pool first: a block takes a transaction out of the pool when it is in the chain already.
            let pooled = await context.node.pooledTransaction(hash)
            return try await context.read { (chain) throws(RPCError) in
                if let found = try chain.transaction(hash) { return chain.transactionObject(found.block, found.index) }
                return .optional(pooled) { .transaction($0, in: nil, config: chain.config) }
            }
        },
        RPCMethod(
            "eth_getTransactionByBlockNumberAndIndex", ["block", "index"],
            "Returns a transaction by block and index, or null if there is none."
        ) { (chain, arguments) throws(RPCError) in
            try chain.transactionObject(try arguments.blockNumber(0), at: try arguments.quantity(1))
        },
        RPCMethod(
            "eth_getTransactionByBlockHashAndIndex", ["hash", "index"],
            "Returns a transaction by block and index, or null if there is none."
        ) { (chain, arguments) throws(RPCError) in
            let selector = BlockSelector.hash(try arguments.hash(0), mustBeCanonical: false)
            return try chain.transactionObject(selector, at: try arguments.quantity(1))
        },
        RPCMethod(
            "eth_getTransactionReceipt", ["hash"],
            "Returns a transaction's receipt, or null if it isn't mined."
        ) { (chain, arguments) throws(RPCError) in
            try chain.receiptObject(try arguments.hash(0))
        },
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

    /// A method that gives a transaction as it is signed, without blobs.
    package static func encoded(_ name: String) -> RPCMethod {
        RPCMethod(name, ["hash"], "Returns the encoding of a mined or pooled transaction, or `0x` if it is unknown.") {
            (context, arguments) async throws(RPCError) in
            let hash = try arguments.hash(0)
            if let pooled = await context.node.pooledTransaction(hash) { return .data(pooled.encoded) }
            return try await context.read { (chain) throws(RPCError) in
                let found = try chain.transaction(hash)
                return .data(found.map { $0.block.transactions[$0.index].encoded } ?? [])
            }
        }
    }

    @Sendable private static func send(_ context: RPCContext, _ calls: [RPCArguments]) async -> [Result<JSON, RPCError>]
    {
        let decoded = calls.map { arguments in Result { () throws(RPCError) in try transaction(arguments, context) } }
        var results = await context.node.submit(all: decoded.compactMap { try? $0.get() })[...]
        return decoded.map { $0.flatMap { _ in results.removeFirst() }.map { .data($0) } }
    }

    /// Decodes a transaction as go-ethereum does, with its errors.
    private static func transaction(_ arguments: RPCArguments, _ context: RPCContext) throws(RPCError)
        -> PooledTransaction
    {
        let bytes = try arguments.bytes(0)
        guard let first = bytes.first else { throw .failed("typed transaction too short") }
        // A type that exists, but needs an EVM or a verifier of blobs, is refused by the pool.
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
    fileprivate func transactionObject(_ block: Block, _ index: Int) -> JSON {
        .transaction(block.transactions[index], in: TransactionPosition(block: block, index: index), config: config)
    }

    fileprivate func transactionObject(_ selector: BlockSelector, at index: UInt64) throws(RPCError) -> JSON {
        guard let (block, index) = try position(selector, at: index) else { return nil }
        return transactionObject(block, index)
    }

    fileprivate func encodedTransaction(_ selector: BlockSelector, at index: UInt64) throws(RPCError) -> JSON {
        .data(try position(selector, at: index).map { $0.block.transactions[$0.index].encoded } ?? [])
    }

    private func position(
        _ selector: BlockSelector, at index: UInt64
    ) throws(RPCError) -> (block: Block, index: Int)? {
        guard let block = try block(selector), let index = Int(exactly: index),
            block.transactions.indices.contains(index)
        else { return nil }
        return (block, index)
    }

    /// Null if the transaction isn't in the chain.
    fileprivate func receiptObject(_ hash: Hash32) throws(RPCError) -> JSON {
        guard let (block, index) = try transaction(hash) else { return nil }
        return .receipt(try receipts(of: block), at: index, of: block, config: config)
    }
}

extension RPCError {
    /// The transaction stays in the pool (EIP-7966).
    fileprivate static func notMined(_ hash: Hash32, _ wait: Duration) -> RPCError {
        var error = RPCError(
            code: 4,
            message: "The transaction was added to the transaction pool but wasn't processed in \(wait.goText)")
        error.data = hash.bytes
        return error
    }
}
