import StarlingBlocks
import StarlingEthRPC
import StarlingExecution
package import StarlingJSONRPC
import StarlingPrimitives
import StarlingRLP

extension RPCMethod {
    package static let debug: [RPCMethod] = [
        RPCMethod(
            "debug_traceTransaction", ["hash", "options?"],
            "Traces a transaction, opcode by opcode or with a `tracer`.",
            .write { (context, arguments) async throws(RPCError) in
                let (hash, request) = (try arguments.hash(0), try arguments.trace(1))
                let isForTests = context.node.development != nil
                return try await context.compute { (chain, limits) throws(RPCError) in
                    guard let (block, index) = try chain.transaction(hash) else {
                        // titanoboa probes with a nonexistent transaction, and concludes from an error that tracing is
                        // unsupported.
                        if isForTests { return Array("null".utf8) }
                        throw .failed("transaction not found")
                    }
                    var replay = try Replay(block, before: index, chain, limits, context.replayCache)
                    return try replay.trace(request)
                }
            }),
        RPCMethod(
            "debug_traceCall", ["transaction", "block?", "options?"],
            "Traces a call on top of a block, or before its transaction `txIndex`. "
                + "Supports `stateOverrides` and `blockOverrides`.",
            .write { (context, arguments) async throws(RPCError) in
                let (call, selector, request) = try await context.decode { () throws(RPCError) in
                    (try arguments.call(0), try arguments.block(1), try arguments.trace(2, isCall: true))
                }
                return try await context.trace(call, at: selector, request)
            }),
        traceBlock("debug_traceBlockByNumber", "block") { (arguments) throws(RPCError) in
            try arguments.blockNumber(0)
        },
        traceBlock("debug_traceBlockByHash", "hash") { (arguments) throws(RPCError) in
            .hash(try arguments.hash(0), mustBeCanonical: false)
        },
        RPCMethod(
            "debug_traceBlock", ["block", "options?"],
            "Traces all transactions of an RLP-encoded block. The node must have its parent.",
            .write { (context, arguments) async throws(RPCError) in
                let (encoded, request) = try await context.decode { () throws(RPCError) in
                    (try arguments.bytes(0), try arguments.trace(1))
                }
                let maxBytes = context.options.maxResponseBytes
                return try await context.compute { (chain, limits) throws(RPCError) in
                    let block: Block
                    do throws(RLPError) { block = try Block(rlp: encoded) } catch {
                        throw .failed("could not decode block: \(error)")
                    }
                    var replay = try Replay(block, chain, limits.renewed(), maxBytes: maxBytes, isStored: false)
                    return try replay.traces(request)
                }
            }),
        RPCMethod(
            "debug_intermediateRoots", ["hash", "options?"], "Returns the state root after each transaction of a block."
        ) { (context, arguments) async throws(RPCError) in
            let selector = BlockSelector.hash(try arguments.hash(0), mustBeCanonical: false)
            _ = try arguments.trace(1)
            return try await context.compute { (chain, limits) throws(RPCError) in
                var replay = try Replay(try chain.tracedBlock(selector), chain, limits, maxBytes: 0)
                return .array(try replay.roots().map { .data($0) })
            }
        },
        RPCMethod(
            "debug_storageRangeAt", ["block", "index", "address", "start", "count"],
            "Returns a contract's storage before transaction `index`, ordered by key hash from `start`. "
                + "Pass `nextKey` as `start` for the next page."
        ) { (context, arguments) async throws(RPCError) in
            try await context.including(try arguments.block(0)).storageRange(arguments)
        },
    ]

    private static func traceBlock(
        _ name: String, _ parameter: String,
        _ selector: @escaping @Sendable (RPCArguments) throws(RPCError) -> BlockSelector
    ) -> RPCMethod {
        RPCMethod(
            name, [parameter, "options?"], "Traces all transactions of a block.",
            .write { (context, arguments) async throws(RPCError) in
                let (selector, request) = (try selector(arguments), try arguments.trace(1))
                return try await context.including(selector).compute { (chain, limits) throws(RPCError) in
                    let block = try chain.tracedBlock(selector)
                    let maxBytes = limits.maxTraceBytes(ofBlockWithGas: block.header.gasUsed)
                    var replay = try Replay(block, chain, limits.renewed(), maxBytes: maxBytes)
                    return try replay.traces(request)
                }
            })
    }
}

extension RPCContext {
    /// Traces a call that isn't part of a block.
    func trace(_ call: CallRequest, at selector: BlockSelector, _ request: TraceRequest) async throws(RPCError)
        -> [UInt8]
    {
        guard selector != .pending || request.index == nil else {
            throw .failed("txIndex is not supported with the pending block")
        }
        let block: CallBlock = try await blockForCall(selector)
        let maxBytes = options.maxResponseBytes
        return try await compute(call.to) { (chain, limits) throws(RPCError) in
            try call.checkChain(chain.config)
            var site: CallSite
            if case .mined = block {
                site = try CallSite(for: request, at: selector, chain, limits, replayCache)
            } else {
                site = try CallSite(in: block, for: call, chain, limits)
                try site.apply(request.block, request.accounts)
            }
            try request.block?.checkDifficulty(ofBlock: site.context.number, isMerged: site.header.difficulty.isZero)
            return try Replay.trace(call, request, on: &site, maxBytes: maxBytes)
        }
    }
}

extension RPCArguments {
    fileprivate func trace(_ index: Int, isCall: Bool = false) throws(RPCError) -> TraceRequest {
        try optional(index) { (value) throws(ArgumentError) in try TraceRequest(value, isCall: isCall) }
            ?? TraceRequest()
    }
}

extension ChainReader {
    /// - Throws: an error with go-ethereum's message if there is no such block.
    func tracedBlock(_ selector: BlockSelector) throws(RPCError) -> Block {
        if let block = try block(selector) { return block }
        switch selector {
        case .number(let number): throw .failed("block #\(number) not found")
        case .hash(let hash, _): throw .failed("block \(hash) not found")
        case .earliest, .latest, .pending, .safe, .finalized: throw .failed("block not found")
        }
    }
}

extension CallSite {
    /// Creates the environment in which `debug_traceCall` and `trace_call` execute a call on a mined block.
    fileprivate init(
        for request: TraceRequest, at selector: BlockSelector, _ chain: ChainReader, _ limits: CallLimits,
        _ cache: ReplayCache
    ) throws(RPCError) {
        let block = try chain.tracedBlock(selector)
        if let index = request.index {
            guard index < max(1, block.transactions.count) else {
                throw .failed("transaction index \(index) out of range for block \(block.hash)")
            }
            self = try Replay(block, before: index, chain, limits, cache).site
        } else {
            try self.init(after: block.header, chain, limits)
        }
        // If the call is overridden to run in the next block, it must be able to read this block's hash.
        if request.block?.number == block.number + 1 { context.parentHash = block.hash }
        try apply(request.block, request.accounts)
    }
}

extension RPCContext {
    /// The result of debug_storageRangeAt. Each `key` is null, because only the hashes of slot keys are stored.
    ///
    /// The index after the last transaction selects the state after the block, which needs no execution.
    fileprivate func storageRange(_ arguments: RPCArguments) async throws(RPCError) -> JSON {
        let selector: BlockSelector = try arguments.block(0)
        let index = Int(clamping: try arguments.count(1))
        let (address, start) = (try arguments.address(2), try arguments.bytes(3).prefix(32))
        let count = Int(min(try arguments.count(4), 1024))
        let first = Hash32(start + [UInt8](repeating: 0, count: 32 - start.count)) ?? .zero
        @Sendable func range(in state: WorldState) throws(RPCError) -> JSON {
            let slots: [(hash: Hash32, value: UInt256)]
            do throws(ExecutionError) {
                slots = try SlotRange(of: address, from: first, count: count + 1, in: state).slots
            } catch {
                throw .internalError("\(error)")
            }
            let members: [JSON.Member] = slots.prefix(count).map {
                JSON.Member($0.hash.description, ["key": nil, "value": .data($0.value.bigEndian)])
            }
            return ["storage": .object(members), "nextKey": .optional(slots.dropFirst(count).first) { .data($0.hash) }]
        }
        let block: Block = try await read { (chain) throws(RPCError) in try chain.tracedBlock(selector) }
        guard index <= block.transactions.count else {
            throw .failed("transaction index \(index) out of range for block \(block.hash)")
        }
        guard index < block.transactions.count else {
            return try await read { (chain) throws(RPCError) in try range(in: try chain.state(after: block.header)) }
        }
        return try await compute { (chain, limits) throws(RPCError) in
            try range(in: try Replay(block, before: index, chain, limits, replayCache).site.state)
        }
    }
}
