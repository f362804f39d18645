import StarlingBlocks
import StarlingEthRPC
package import StarlingJSONRPC
import StarlingPrimitives

// The `trace` namespace, which Parity introduced, and which Erigon, reth and anvil serve.
extension RPCMethod {
    package static let trace: [RPCMethod] = [
        RPCMethod(
            "trace_transaction", ["hash"], "Returns a transaction's flat traces, or null if it is unknown.",
            .write { (context, arguments) async throws(RPCError) in
                try await context.trace(transaction: try arguments.hash(0), .flatCalls(.parity))
            }),
        RPCMethod(
            "trace_block", ["block"], "Returns a block's flat traces, or null if it is unknown.",
            .write { (context, arguments) async throws(RPCError) in
                try await context.trace(block: try arguments.value(0, BlockSelector.init(traced:))) {
                    (list, block) throws(RPCError) in try list.addFlatTraces(of: block)
                }
            }),
        RPCMethod(
            "trace_filter", ["filter"],
            "Returns the flat traces that match `fromBlock`, `toBlock`, `fromAddress` and `toAddress`, paginated by `after` and `count`.",
            .write { (context, arguments) async throws(RPCError) in
                try await context.compute { (chain, limits) throws(RPCError) in
                    var list = TraceList(chain, limits)
                    try list.addMatches(of: try arguments.value(0, TraceFilter.init))
                    return list.finish()
                }
            }),
        RPCMethod(
            "trace_call", ["transaction", "types?", "block?", "stateOverrides?", "blockOverrides?"],
            "Traces a call on top of a block. `types` lists any of `trace` (the default), `stateDiff` and `vmTrace`.",
            .write { (context, arguments) async throws(RPCError) in
                let (call, request) = try await context.decode { () throws(RPCError) in
                    var request = TraceRequest(.replay(try ReplayOutputs(arguments, at: 1)))
                    request.accounts = try arguments.optional(3) { (value) throws(ArgumentError) in
                        try StateOverrides(value)
                    }
                    request.block = try arguments.optional(4) { (value) throws(ArgumentError) in
                        try BlockOverrides(value)
                    }
                    return (try arguments.call(0), request)
                }
                let selector = try arguments.optional(2, BlockSelector.init(traced:)) ?? .latest
                return try await context.trace(call, at: selector, request)
            }),
        RPCMethod(
            "trace_replayTransaction", ["hash", "types?"], "Like `trace_call`, for a mined transaction.",
            .write { (context, arguments) async throws(RPCError) in
                let outputs = try await context.decode { () throws(RPCError) in try ReplayOutputs(arguments, at: 1) }
                return try await context.trace(transaction: try arguments.hash(0), .replay(outputs))
            }),
        RPCMethod(
            "trace_replayBlockTransactions", ["block", "types?"], "Like `trace_call`, for each transaction of a block.",
            .write { (context, arguments) async throws(RPCError) in
                try await context.trace(block: try arguments.value(0, BlockSelector.init(traced:))) {
                    (list, block) throws(RPCError) in
                    var outputs = try ReplayOutputs(arguments, at: 1)
                    outputs.showsHash = true
                    try list.addTraces(of: block, .replay(outputs))
                }
            }),
    ]
}

extension RPCContext {
    fileprivate func trace(transaction hash: Hash32, _ kind: TraceRequest.Kind) async throws(RPCError) -> [UInt8] {
        try await compute { (chain, limits) throws(RPCError) in
            guard let (block, index) = try chain.transaction(hash) else { return JSON.null.encoded }
            var replay = try Replay(block, before: index, chain, limits, replayCache)
            return try replay.trace(TraceRequest(kind))
        }
    }

    fileprivate func trace(
        block selector: BlockSelector, _ add: @escaping @Sendable (inout TraceList, Block) throws(RPCError) -> Void
    ) async throws(RPCError) -> [UInt8] {
        try await including(selector).compute { (chain, limits) throws(RPCError) in
            guard let block = try chain.block(selector) else { return JSON.null.encoded }
            var list = TraceList(chain, limits)
            try add(&list, block)
            return list.finish()
        }
    }
}
