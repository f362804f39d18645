import Applications
import Chain
import Execution
import Primitives
package import StarlingJSONRPC

extension RPCMethod {
    package static let ethCalls: [RPCMethod] = [
        RPCMethod(
            "eth_call", ["transaction", "block?", "stateOverrides?", "blockOverrides?"],
            "Executes a call on top of a block, with optional overrides, and returns its output."
        ) { (context, arguments) async throws(RPCError) in
            let call = try await CallArguments(arguments, context)
            if let answer = try await call.query(context) { return .data(answer) }
            guard context.hasOwnEVM else {
                return .data(try await call.dryRun(context) { (run) throws(RPCError) in try run.output() })
            }
            return .data(
                try await call.run(context) { (site, request) throws(RPCError) in
                    try site.output(of: request)
                })
        },
        RPCMethod(
            "eth_estimateGas", ["transaction", "block?", "stateOverrides?", "blockOverrides?"],
            "Estimates the gas limit that a transaction needs. Exact for transfers, and up to 1.5% too high for contracts."
        ) { (context, arguments) async throws(RPCError) in
            let call = try await CallArguments(arguments, context).inNextBlock(context)
            guard context.hasOwnEVM else {
                return .quantity(try await call.dryRun(context) { (run) throws(RPCError) in try run.gasNeeded() })
            }
            return .quantity(
                try await call.run(context) { (site, request) throws(RPCError) in
                    var estimate = GasEstimate(request, on: site)
                    return try estimate.gasNeeded()
                })
        },
        RPCMethod(
            "eth_createAccessList", ["transaction", "block?", "stateOverrides?"],
            "Returns the EIP-2930 access list of a call, and the gas that the call uses with that list."
        ) { (context, arguments) async throws(RPCError) in
            try await CallArguments(arguments, context).run(context) { (site, request) throws(RPCError) in
                var search = try AccessListSearch(request, on: site)
                return try search.json()
            }
        },
        RPCMethod(
            "eth_fillTransaction", ["transaction"],
            "Fills in a transaction's nonce, gas limit and fees, and returns it unsigned. `raw` is its encoding."
        ) { (context, arguments) async throws(RPCError) in
            let call = try await context.decode { () throws(RPCError) in try arguments.call(0) }
            guard arguments[0]?["blobs"] ?? .null == .null else {
                throw .invalidArgument(
                    0, "blobs: this node doesn't compute KZG proofs; pass blobVersionedHashes instead")
            }
            let (tips, pooled) = (context.tips, await context.node.nextNonce(of: call.sender))
            return try await context.compute(call.to) { (chain, limits) throws(RPCError) in
                try call.checkChain(chain.config)
                var filled = try call.filled(at: try chain.head(), tips, chain)
                var site = try CallSite(at: .latest, chain, limits)
                let mined = try site.account(call.sender).nonce
                let nonce = call.nonce ?? max(mined, pooled ?? 0)
                if call.gas == nil {
                    var estimate = GasEstimate(filled, on: site)
                    filled.gas = try estimate.gasNeeded()
                }
                let transaction = filled.transaction(
                    chainID: chain.config.chainID, nonce: nonce, gasLimit: filled.gas ?? 0, isShown: true)
                return ["raw": .data(transaction.encoded), "tx": .unsigned(transaction)]
            }
        },
        RPCMethod(
            "eth_simulateV1", ["simulation", "block?"],
            "Simulates blocks of calls (`blockStateCalls`), each with `blockOverrides` and `stateOverrides`. "
                + "Supports `traceTransfers`, `validation` and `returnFullTransactions`.",
            .write { (context, arguments) async throws(RPCError) in
                let request = try await context.decode { () throws(RPCError) in
                    try arguments.value(0) { (value) throws(ArgumentError) in try SimulationRequest(value) }
                }
                let (selector, maxBytes) = (try arguments.block(1), context.options.maxResponseBytes)
                return try await context.compute { (chain, limits) throws(RPCError) in
                    let site = try CallSite(at: selector, chain, limits)
                    var simulation = try Simulation(request, on: site, maxBytes: maxBytes)
                    return try simulation.text()
                }
            }),
    ]
}

/// The parameters that calls have in common.
private struct CallArguments {
    let request: CallRequest
    let selector: BlockSelector
    let accounts: StateOverrides?
    var block: BlockOverrides?

    init(_ arguments: RPCArguments, _ context: RPCContext) async throws(RPCError) {
        self = try await context.decode { () throws(RPCError) in try CallArguments(arguments) }
    }

    private init(_ arguments: RPCArguments) throws(RPCError) {
        request = try arguments.call(0)
        selector = try arguments.block(1)
        accounts = try arguments.optional(2) { (value) throws(ArgumentError) in try StateOverrides(value) }
        block = try arguments.optional(3) { (value) throws(ArgumentError) in try BlockOverrides(value) }
    }

    /// On a development chain, an estimate is for the next block, whose time the user may have chosen.
    func inNextBlock(_ context: RPCContext) async -> CallArguments {
        guard block == nil, selector == .latest || selector == .pending, let chain = context.node.development else {
            return self
        }
        var call = self
        call.block = await chain.nextBlock
        return call
    }

    /// The answer of the application that the call is for; nil if it is for another account.
    func query(_ context: RPCContext) async throws(RPCError) -> [UInt8]? {
        guard let address = request.to, context.chain.applications?.hasApplication(at: address) == true,
            let name = address.applicationName
        else { return nil }
        guard accounts == nil, block == nil else { throw .failed("an application query doesn't support overrides") }
        return try await ApplicationMethods.query(name, request.input, at: selector, context)
    }

    /// Has the node's own EVM work on the call.
    func run<Value: Sendable>(
        _ context: RPCContext, _ body: @escaping @Sendable (inout CallSite, CallRequest) throws(RPCError) -> Value
    ) async throws(RPCError) -> Value {
        try await context.compute(request.to) { [self] (chain, limits) throws(RPCError) in
            try request.checkChain(chain.config)
            var site = try CallSite(at: selector, chain, limits)
            try site.apply(block, accounts)
            return try body(&site, request)
        }
    }

    /// Has another executor work on the call.
    func dryRun<Value: Sendable>(
        _ context: RPCContext, _ body: @escaping @Sendable (DryRun) throws(RPCError) -> Value
    ) async throws(RPCError) -> Value {
        guard accounts == nil, block == nil, request.authorizations == nil, request.blobHashes == nil else {
            throw .failed(
                "overrides, authorizations and blobs need the built-in EVM, but the node runs with another executor")
        }
        let executor = context.node.profile.executor
        return try await context.execute(request.to) { [request, selector] (chain) throws(RPCError) in
            try body(try DryRun(request, at: selector, chain, executor))
        }
    }
}
