import StarlingApplications
import StarlingBlocks
import StarlingExecution
import StarlingHTTP
package import StarlingJSONRPC
import StarlingPrimitives
import StarlingStorage

extension RPCMethod {
    package static let ethCalls: [RPCMethod] = [
        RPCMethod(
            "eth_call", ["transaction", "block?", "stateOverrides?", "blockOverrides?"],
            "Executes a call on top of a block, with optional overrides, and returns its output.",
            .readOrAsk(EthCall.blockingCall) { (context, arguments) async throws(RPCError) in
                try await EthCall.answer(arguments, context)
            }),
        RPCMethod(
            "eth_estimateGas", ["transaction", "block?", "stateOverrides?", "blockOverrides?"],
            "Estimates the gas limit that a transaction needs. Exact for transfers, and up to 1.5% too high for contracts."
        ) { (context, arguments) async throws(RPCError) in
            guard context.hasOwnEVM else {
                return try await CallArguments.dryRun(arguments, context) { (run) throws(RPCError) in
                    .quantity(try run.gasNeeded())
                }
            }
            return try await CallArguments.estimate(arguments, context) { (site, request) throws(RPCError) in
                .quantity(try site.estimateGas(of: request, console: context.node.development))
            }
        },
        RPCMethod(
            "eth_createAccessList", ["transaction", "block?", "stateOverrides?"],
            "Returns the EIP-2930 access list of a call, and the gas that the call uses with that list."
        ) { (context, arguments) async throws(RPCError) in
            try await CallArguments.estimate(arguments, context) { (site, request) throws(RPCError) in
                var search = try AccessListSearch(request, on: site)
                return try search.json()
            }
        },
        RPCMethod(
            "eth_fillTransaction", ["transaction"],
            "Fills in a transaction's nonce, gas limit and fees, and returns it unsigned. `raw` is its encoding."
        ) { (context, arguments) async throws(RPCError) in
            let call: CallRequest = try await context.decode { () throws(RPCError) in try arguments.call(0) }
            guard arguments[0]?["blobs"] ?? .null == .null else {
                throw .invalidArgument(
                    0, "blobs: this node doesn't compute KZG proofs; pass blobVersionedHashes instead")
            }
            let (tips, pooled) = (context.tips, try await context.pooledNonce(of: call.sender))
            let block: CallBlock = try await context.blockForEstimate(nil)
            let minGasPrice: UInt256 = await context.node.development?.minGasPrice ?? .zero
            return try await context.compute(call.to) { (chain, limits) throws(RPCError) in
                try call.checkChain(chain.config)
                var site = try CallSite(in: block, for: call, chain, limits)
                // The fees must cover a base fee that the user of a development chain has chosen.
                var head: ChainHead = try chain.head()
                head.header.baseFeePerGas = head.header.baseFeePerGas.map { max($0, site.context.baseFee ?? .zero) }
                var filled = try call.filled(at: head, tips, chain)
                if call.gasPrice == nil { filled.gasPrice = filled.gasPrice.map { max($0, minGasPrice) } }
                let mined = try site.account(call.sender).nonce
                let nonce = call.nonce ?? max(mined, pooled ?? 0)
                if filled.gas == nil {
                    var estimate = GasEstimate(filled, on: site)
                    filled.gas = try estimate.gasNeeded()
                }
                let transaction = filled.unsignedTransaction(chainID: chain.config.chainID, nonce: nonce)
                return ["raw": .data(transaction.encoded), "tx": .unsigned(transaction)]
            }
        },
        RPCMethod(
            "eth_simulateV1", ["simulation", "block?"],
            "Simulates blocks of calls (`blockStateCalls`), each with `blockOverrides` and `stateOverrides`. "
                + "Supports `traceTransfers`, `validation` and `returnFullTransactions`.",
            .write { (context, arguments) async throws(RPCError) in
                let maxBytes: Int = context.options.maxResponseBytes
                let next: BlockOverrides? = await context.node.development?.nextBlock
                return try await context.compute { (chain, limits) throws(RPCError) in
                    var request = try arguments.value(0) { (value) throws(ArgumentError) in
                        try SimulationRequest(value)
                    }
                    let selector: BlockSelector = try arguments.block(1)
                    let site = try CallSite(at: selector, chain, limits)
                    if let next, selector == .latest || selector == .pending, next.number == site.header.number + 1 {
                        request.begin(with: next)
                    }
                    var simulation = try Simulation(request, on: site, maxBytes: maxBytes)
                    return try simulation.text()
                }
            }),
    ]
}

/// The execution paths of `eth_call`.
private enum EthCall {
    /// The maximum gas of a precompile on an event loop: enough for ECRECOVER, but not for a pairing.
    private static let maxInlinePrecompileGas: UInt64 = 10_000

    /// Returns a `BlockingCall` for the common case, the built-in EVM on a mined block. Otherwise returns nil.
    @Sendable static func blockingCall(_ context: RPCContext, _ arguments: RPCArguments) -> BlockingCall? {
        let isLatest: Bool = arguments.isLatest(1)
        guard context.hasOwnEVM, isLatest || arguments.selector != .pending, application(arguments, context) == nil
        else { return nil }
        let isShort: Bool = isLatest && arguments[2] == nil && arguments[3] == nil
        return BlockingCall(.contract, contract: arguments.recipient ?? .zero, isShort: isShort) {
            [options = context.options, development = context.node.development] (chain, isOver) throws(RPCError) in
            var limits: CallLimits = CallLimits(options, isAbandoned: isOver)
            if ServerLoop.isCurrent { limits.maxPrecompileGas = maxInlinePrecompileGas }
            let call: CallArguments = try CallArguments(arguments)
            var site: CallSite = try call.site(in: .mined(call.selector), chain, limits)
            return JSON.data(try site.output(of: call.request, console: development)).encoded
        }
    }

    /// Handles the other cases: an application query, an external executor, or the pending block.
    static func answer(_ arguments: RPCArguments, _ context: RPCContext) async throws(RPCError) -> JSON {
        if let name = application(arguments, context) {
            guard arguments[2] == nil, arguments[3] == nil else {
                throw .failed("an application query doesn't support overrides")
            }
            let call: CallArguments = try await context.read { (_) throws(RPCError) in try CallArguments(arguments) }
            return .data(try await ApplicationMethods.query(name, call.request.input, at: call.selector, context))
        }
        guard context.hasOwnEVM else {
            return try await CallArguments.dryRun(arguments, context) { (run) throws(RPCError) in
                .data(try run.output())
            }
        }
        let block: CallBlock = try await context.blockForCall(.pending)
        return try await CallArguments.run(arguments, in: block, context) { (site, request) throws(RPCError) in
            .data(try site.output(of: request, console: context.node.development))
        }
    }

    /// The name of the application that a call is for; nil if it is for another account.
    private static func application(_ arguments: RPCArguments, _ context: RPCContext) -> String? {
        guard let applications = context.chain.applications, let address = arguments.recipient,
            applications.hasApplication(at: address)
        else { return nil }
        return address.applicationName
    }
}

// The arguments that are needed to schedule a call. Invalid values are nil here; the worker thread reports them when it
// parses the call.
extension RPCArguments {
    fileprivate var recipient: Address? { try? self[0]?["to"]?.fixedBytes("common.Address") }

    fileprivate var selector: BlockSelector? { self[1].flatMap { try? BlockSelector($0) } }
}

/// The parameters that calls have in common. They can be large, so they are parsed on a worker thread.
private struct CallArguments {
    typealias Body = @Sendable (inout CallSite, CallRequest) throws(RPCError) -> JSON

    let request: CallRequest
    let selector: BlockSelector
    let accounts: StateOverrides?
    let block: BlockOverrides?

    init(_ arguments: RPCArguments) throws(RPCError) {
        request = try arguments.call(0)
        try request.checkBlobFee()
        selector = try arguments.block(1)
        accounts = try arguments.optional(2) { (value) throws(ArgumentError) in try StateOverrides(value) }
        block = try arguments.optional(3) { (value) throws(ArgumentError) in try BlockOverrides(value) }
    }

    /// The state and context of a block, with the client's overrides.
    func site(in base: CallBlock, _ chain: ChainReader, _ limits: CallLimits) throws(RPCError) -> CallSite {
        try request.checkChain(chain.config)
        var site: CallSite = try CallSite(in: base, for: request, chain, limits)
        try site.apply(block, accounts)
        return site
    }

    /// Runs a call with the built-in EVM.
    static func run(
        _ arguments: RPCArguments, in block: CallBlock, _ context: RPCContext, _ body: @escaping Body
    ) async throws(RPCError) -> JSON {
        try await context.compute(arguments.recipient) { (chain, limits) throws(RPCError) in
            let call: CallArguments = try CallArguments(arguments)
            var site: CallSite = try call.site(in: block, chain, limits)
            return try body(&site, call.request)
        }
    }

    /// Like `run`, for a call that prepares a transaction: a gas estimate or an access list.
    static func estimate(
        _ arguments: RPCArguments, _ context: RPCContext, _ body: @escaping Body
    ) async throws(RPCError) -> JSON {
        let block = try await context.blockForEstimate(arguments.selector)
        return try await run(arguments, in: block, context) { (site, request) throws(RPCError) in
            // eth-ape offers exactly the next block's base fee, which go-ethereum rejects while the base fee is
            // falling. Accept it by using that base fee.
            if case .mined(.latest) = block, arguments[3] == nil, request.feeCap < site.context.baseFee ?? .zero,
                let next = site.config.baseFee(after: site.header), request.feeCap >= next
            {
                site.context.baseFee = next
            }
            return try body(&site, request)
        }
    }

    /// Runs a call with an external executor.
    static func dryRun(
        _ arguments: RPCArguments, _ context: RPCContext, _ body: @escaping @Sendable (DryRun) throws(RPCError) -> JSON
    ) async throws(RPCError) -> JSON {
        let executor = context.node.profile.executor
        return try await context.execute(arguments.recipient) { (chain) throws(RPCError) in
            let call: CallArguments = try CallArguments(arguments)
            let request: CallRequest = call.request
            guard call.accounts == nil, call.block == nil, request.authorizations == nil, request.blobHashes == nil
            else {
                throw .failed(
                    "overrides, authorizations and blobs need the built-in EVM, but the node runs with another executor"
                )
            }
            return try body(try DryRun(request, at: call.selector, chain, executor))
        }
    }
}

extension SimulationRequest {
    /// Fills the overrides that the client has omitted for the first block from a development chain's next block.
    fileprivate mutating func begin(with next: BlockOverrides) {
        guard var first = blocks.first?.overrides, first.number ?? next.number == next.number else { return }
        // A timestamp that the client has given for a later block may be before that of the chain's next block.
        if blocks.allSatisfy({ $0.overrides.time == nil }) { first.time = next.time }
        first.gasLimit = first.gasLimit ?? next.gasLimit
        first.feeRecipient = first.feeRecipient ?? next.feeRecipient
        first.randomness = first.randomness ?? next.randomness
        if isValidating { first.baseFee = first.baseFee ?? next.baseFee }
        blocks[0].overrides = first
    }
}
