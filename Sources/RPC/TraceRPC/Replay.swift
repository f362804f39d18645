import StarlingBlocks
import StarlingEthCrypto
import StarlingEthRPC
import StarlingExecution
import StarlingJSONRPC
import StarlingKeyValue
import StarlingPrimitives

/// Re-executes a block's transactions on its parent's state, to trace them or a call that is inserted between them.
struct Replay {
    let block: Block
    private(set) var site: CallSite
    /// The index of the next transaction.
    private(set) var index = 0
    private var logCount = 0
    private let maxBytes: Int
    /// The gas that the remaining transactions may use; nil for a block that the node has validated.
    private var gasLeft: UInt64?
    /// The transactions' senders; nil for a block that a client has supplied, whose hash proves nothing about its
    /// transactions.
    private let senders: [Address?]?
    private let allowsImpersonation: Bool

    /// - Parameter maxBytes: the size limit for all traces together.
    /// - Parameter isStored: false if a client has supplied the block.
    /// - Throws: if the parent's state isn't stored. The error says which blocks have a state.
    init(_ block: Block, _ chain: ChainReader, _ limits: CallLimits, maxBytes: Int, isStored: Bool = true)
        throws(RPCError)
    {
        guard block.number > 0 else { throw .failed("genesis is not traceable") }
        (self.block, self.maxBytes) = (block, maxBytes)
        let parent = try chain.header(.hash(block.header.parentHash, mustBeCanonical: false))
        site = try CallSite(after: parent, chain, limits)
        senders = isStored ? chain.senders(of: block) : nil
        allowsImpersonation = chain.allowsImpersonation
        if !isStored { limitGas() }
        site.context = BlockContext(block.header, author: chain.author(block.header))
        try limits.runSystemCalls { (executor) throws(ExecutionError) in
            try executor.begin(on: &site.state, in: site.context, config: site.config)
        } failure: {
            .internalError("\($0)")
        }
    }

    /// Limits the gas of a block that a client has supplied. Its transactions can claim any gas at a price of zero, and gas is what
    /// bounds the EVM's memory. A valid block's gas limit is close to its parent's, so it stays below this limit.
    private mutating func limitGas() {
        guard site.limits.gasCap > 0 else { return }
        gasLeft = 2 * min(site.header.gasLimit, .max / 4) + min(site.limits.gasCap, .max / 4)
    }

    /// Creates a replay that is positioned before a transaction of a stored block. Earlier transactions are executed
    /// only if their changes aren't cached.
    init(
        _ block: Block, before target: Int, _ chain: ChainReader, _ limits: CallLimits, _ cache: ReplayCache
    ) throws(RPCError) {
        try self.init(block, chain, limits, maxBytes: limits.maxResponseBytes)
        // The key includes the state root, because a development chain can mine the same block again on a modified
        // state.
        let key = (try? site.state.storedRoot()).map { Keccak256.hash(block.hash.bytes + $0.bytes) }
        var prefix = key.flatMap { cache[$0] } ?? ReplayedPrefix()
        let cachedCount = prefix.changes.count
        // Cache the changes even after a timeout, so that the client's next attempt gets further.
        defer {
            if let key, prefix.changes.count > cachedCount { cache.insert(prefix, bytes: prefix.byteCount, for: key) }
        }
        while index < min(target, block.transactions.count) {
            if index < cachedCount {
                try advance(applying: prefix.changes[index])
            } else {
                let changes = try withNext { (site, transaction) throws(CallFailure) in
                    try site.changes(of: transaction)
                }
                prefix.add(changes, at: index)
                try advance(applying: changes)
            }
        }
    }

    /// Moves past the next transaction, which is executed if its changes are unknown.
    private mutating func advance(applying changes: TransactionChanges?) throws(RPCError) {
        guard let changes else { return _ = try next(nil) }
        site.state.apply(executed: changes)
        logCount += changes.logCount
        index += 1
    }

    /// Returns a JSON array with the trace and the hash of each transaction.
    mutating func traces(_ request: TraceRequest) throws(RPCError) -> [UInt8] {
        var text = [UInt8(ascii: "[")]
        for transaction in block.transactions {
            text += #"\#(text.count > 1 ? "," : ""){"txHash":"\#(transaction.hash)","result":"#.utf8
            text += try trace(request, heldBytes: text.count)
            text.append(UInt8(ascii: "}"))
        }
        text.append(UInt8(ascii: "]"))
        return text
    }

    /// The root of the state after each transaction.
    mutating func roots() throws(RPCError) -> [Hash32] {
        var roots: [Hash32] = []
        while index < block.transactions.count {
            _ = try next(nil)
            do throws(ExecutionError) { roots.append(try site.state.root()) } catch { throw .internalError("\(error)") }
        }
        return roots
    }

    /// Executes the next transaction, and returns its trace as JSON.
    ///
    /// - Parameter heldBytes: the size of the earlier traces in the response, which count toward the limit.
    mutating func trace(
        _ request: TraceRequest, heldBytes: Int = 0, selection: TraceSelection? = nil
    ) throws(RPCError) -> [UInt8] {
        let scope = TraceScope(
            site, budget: Self.budget(maxBytes, heldBytes), logCount: logCount,
            position: (block.id, index, block.transactions[index].hash), selection: selection)
        let tracer = request.kind.tracer(in: scope)
        site.limits = site.limits.renewed(time: request.time)
        let result = try next(tracer)
        return try Self.text(tracer, result, heldBytes: heldBytes, maxBytes)
    }

    private mutating func next(_ tracer: (any ResultTracer)?) throws(RPCError) -> TransactionResult {
        let transaction = block.transactions[index]
        if let gasLeft, transaction.gasLimit > gasLeft {
            throw .failed(
                "transaction \(transaction.hash) failed: gas limit reached (have \(gasLeft), want \(transaction.gasLimit))"
            )
        }
        let result = try withNext { (site, transaction) throws(CallFailure) in try site.replay(transaction, tracer) }
        index += 1
        gasLeft = gasLeft.map { $0 - min($0, result.gasUsed) }
        logCount += result.logs.count
        return result
    }

    /// Calls `body` with the next transaction and its sender.
    private mutating func withNext<Value>(
        _ body: (inout CallSite, RecoveredTransaction) throws(CallFailure) -> Value
    ) throws(RPCError) -> Value {
        let transaction = block.transactions[index]
        do throws(CallFailure) {
            let recovered: RecoveredTransaction
            do throws(ExecutionError) {
                if let sender = senders?[index] ?? (allowsImpersonation ? transaction.unsignedSender : nil) {
                    recovered = RecoveredTransaction(transaction, sender: sender)
                } else {
                    recovered = try RecoveredTransaction(recovering: transaction, at: site.fork)
                }
            } catch {
                throw CallFailure(error)
            }
            return try body(&site, recovered)
        } catch {
            throw error.answer { "transaction \(transaction.hash) failed: \($0)" }
        }
    }

    /// The trace of a call that isn't in a block.
    static func trace(
        _ call: CallRequest, _ request: TraceRequest, on site: inout CallSite, maxBytes: Int
    ) throws(RPCError) -> [UInt8] {
        let tracer = request.kind.tracer(in: TraceScope(site, budget: budget(maxBytes, 0)))
        site.limits = site.limits.renewed(time: request.time)
        let result: TransactionResult
        do throws(CallFailure) {
            result = try site.run(call, gasLimit: site.limits.gasLimit(of: call), tracer)
        } catch {
            throw error.answer(cap: site.limits.cap(of: call)) { "tracing failed: \($0)" }
        }
        return try text(tracer, result, heldBytes: 0, maxBytes)
    }

    private static func text(
        _ tracer: any ResultTracer, _ result: TransactionResult, heldBytes: Int, _ maxBytes: Int
    ) throws(RPCError) -> [UInt8] {
        let text = tracer.text(of: result)
        try tracer.budget.check()
        guard !tracer.budget.hasFailedRead else { throw .internalError("the tracer can't read the state") }
        guard heldBytes + text.count <= maxBytes else { throw tooLarge(maxBytes) }
        return text
    }

    /// - Parameter heldBytes: the size of the block's earlier traces.
    private static func budget(_ maxBytes: Int, _ heldBytes: Int) -> TraceBudget {
        TraceBudget(bytes: maxBytes - heldBytes, error: tooLarge(maxBytes))
    }

    static func tooLarge(_ maxBytes: Int) -> RPCError {
        .failed(
            "the trace has more than \(maxBytes) bytes: trace fewer blocks or one transaction, "
                + "set a limit, disable stack, memory and storage, or use callTracer")
    }
}
