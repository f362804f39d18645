import StarlingBlocks
import StarlingEVM
import StarlingEthCrypto
import StarlingExecution
import StarlingJSONRPC
import StarlingPrimitives
import StarlingRLP
import StarlingTrie

/// One block of a simulation.
struct SimulatedBlock {
    /// An executed call and its result.
    private struct Call {
        var transaction: Transaction
        var result: TransactionResult
        /// The end of the error message, if the gas cap has made the call fail.
        var note: String
        var logs: [TransferTracer.Entry]
    }

    private let plan: SimulationRequest.Block
    private let request: SimulationRequest
    private let config: ChainConfig
    private var header: Header
    private var calls: [Call] = []
    private var outcome = ExecutionOutcome()

    init(_ plan: SimulationRequest.Block, after parent: Header, _ request: SimulationRequest, _ config: ChainConfig)
        throws(RPCError)
    {
        (self.plan, self.request, self.config) = (plan, request, config)
        let overrides = plan.overrides
        var header = Header()
        header.parentHash = parent.hash
        header.number = overrides.number ?? parent.number + 1
        header.timestamp = overrides.time ?? parent.timestamp
        header.gasLimit = overrides.gasLimit ?? parent.gasLimit
        header.beneficiary = overrides.feeRecipient ?? parent.beneficiary
        header.mixHash = overrides.randomness ?? .zero
        let fork = config.fork(number: header.number, time: header.timestamp)
        // Shanghai implies that the merge has happened.
        let isMerged: Bool =
            parent.difficulty.isZero || fork >= .shanghai || config.terminalTotalDifficulty == .zero
            || config.mergeNetsplitBlock.map { $0 <= header.number } == true
        try overrides.checkDifficulty(ofBlock: header.number, isMerged: isMerged)
        header.difficulty = isMerged ? .zero : overrides.difficulty ?? parent.difficulty
        if fork >= .london {
            let next = request.isValidating ? GasRules.nextBaseFee(parent: parent, config: config) : nil
            header.baseFeePerGas = overrides.baseFee ?? next ?? .zero
        }
        if fork >= .shanghai {
            header.withdrawalsRoot = OrderedTrie.root(of: (overrides.withdrawals ?? []).map(\.rlp))
        }
        if fork >= .cancun {
            header.excessBlobGas =
                parent.excessBlobGas == nil
                ? 0 : BlobGas.nextExcess(parent: parent, time: header.timestamp, config: config) ?? 0
            header.blobGasUsed = 0
            header.parentBeaconBlockRoot = overrides.beaconRoot ?? .zero
        }
        // The slot of the first Amsterdam block can't be derived, so it is omitted.
        header.slotNumber = parent.slotNumber.map { $0 &+ 1 }
        self.header = header
    }

    /// Applies the state overrides, and executes the calls.
    mutating func execute(on site: inout CallSite, gasLeft: inout UInt64, maxBytes: Int) throws(RPCError) {
        // A context made from a block includes the block reward on proof-of-work chains.
        let draft = Block(header: header, body: BlockBody())
        site.context = BlockContext(draft, author: header.beneficiary, config: config)
        site.blobBaseFee = plan.overrides.blobBaseFee
        // An override of a precompile ends with its block, although its code stays in the state.
        site.precompiles = Dictionary(uniqueKeysWithValues: Precompile.addresses(at: site.fork).map { ($0, $0) })
        try plan.accounts?.apply(to: &site.state, &site.precompiles, at: site.fork, within: site.limits)
        try system(site.limits) { (executor) throws(ExecutionError) in
            try executor.begin(on: &site.state, in: site.context, config: config)
        }
        var logIndex: Int = 0
        let budget: TraceBudget = TraceBudget(bytes: maxBytes)
        for call in plan.calls {
            try call.checkChain(config)
            let wanted: UInt64 = try wantedGas(of: call, on: site)
            let stateNonce: UInt64 = try site.account(call.sender).nonce
            // Without validation the nonce isn't compared, but its limit still applies (EIP-2681).
            guard request.isValidating || stateNonce < .max else {
                throw CallFailure.Refusal.nonceExhausted(call.sender).error
            }
            let nonce: UInt64 = call.nonce ?? stateNonce
            let gasLimit = min(wanted, gasLeft)
            let cap: GasCap? = gasLimit < wanted ? GasCap(site.limits.gasCap, wanted: .max) : nil
            // From Amsterdam on, the protocol logs transfers itself (EIP-7708).
            let tracer = TransferTracer(
                tracesTransfers: request.tracesTransfers && site.fork < .amsterdam, firstIndex: logIndex, budget: budget
            )
            let result: TransactionResult
            do throws(CallFailure) {
                result = try site.append(call, nonce: nonce, gasLimit: gasLimit, tracer)
            } catch {
                throw error.simulated(gasLimit: gasLimit, cap: cap)
            }
            gasLeft -= min(result.gasUsed, gasLeft)
            logIndex = tracer.nextIndex
            let transaction = call.shownTransaction(
                chainID: config.chainID, nonce: nonce, gasLimit: gasLimit, at: site.fork)
            let note: String = site.note(of: cap, for: result, call, gasLimit: gasLimit)
            calls.append(Call(transaction: transaction, result: result, note: note, logs: tracer.logs))
            outcome.add(transaction, try receipt(result, transaction, &site.state))
            guard budget.reserve(result.ending.responseBytes + 2 * transaction.size) else { throw .responseTooLarge }
        }
    }

    /// Returns a call's gas limit before the gas cap applies. The default is all that the block has left.
    private func wantedGas(of call: CallRequest, on site: CallSite) throws(RPCError) -> UInt64 {
        var available: UInt64 = header.gasLimit - min(site.state.separateBlockGas ?? outcome.gasUsed, header.gasLimit)
        if request.isValidating { available = site.state.maxGasLimit(in: site.context) ?? available }
        // EIP-7825. From Amsterdam on, it only limits the execution gas.
        let most: UInt64 = request.isValidating && site.fork == .osaka ? Transaction.maxGasLimit : .max
        let wanted: UInt64 = call.gas ?? min(available, most)
        guard wanted <= most else { throw CallFailure.Refusal.gasLimitTooHigh(wanted).error }
        guard wanted <= available else {
            throw RPCError(
                code: -38015, message: "block gas limit reached: remaining: \(available), required: \(wanted)")
        }
        return wanted
    }

    private func receipt(
        _ result: TransactionResult, _ transaction: Transaction, _ state: inout WorldState
    ) throws(RPCError) -> Receipt {
        var status: Receipt.Status = result.hasReturned ? .succeeded : .failed
        if config.fork(number: header.number, time: header.timestamp) < .byzantium {
            do throws(ExecutionError) { status = .root(try state.root()) } catch { throw .internalError("\(error)") }
        }
        return Receipt(
            type: transaction.type.rawValue, status: status, cumulativeGasUsed: outcome.gasUsed + result.gasUsed,
            logs: result.logs)
    }

    private func system<Value>(
        _ limits: CallLimits, _ body: (EVMExecutor) throws(ExecutionError) -> Value
    ) throws(RPCError) -> Value {
        try limits.runSystemCalls(body) { .failed($0.description) }
    }

    /// Ends the block, and computes its roots.
    mutating func finish(on site: inout CallSite) throws(RPCError) -> (block: Block, json: JSON) {
        let withdrawals = header.withdrawalsRoot.map { _ in plan.overrides.withdrawals ?? [] }
        header.stateRoot = try system(site.limits) { (executor) throws(ExecutionError) in
            try executor.end(
                &outcome, withdrawals: withdrawals ?? [], on: &site.state, in: site.context, config: config)
            return try site.state.root()
        }
        header.gasUsed = outcome.gasUsed
        if header.blobGasUsed != nil { header.blobGasUsed = outcome.blobGasUsed }
        header.logsBloom = outcome.bloom
        header.receiptsRoot = outcome.receiptsRoot
        header.transactionsRoot = OrderedTrie.root(of: calls.map(\.transaction.encoded))
        header.requestsHash = outcome.requests.map(ExecutionRequests.hash)
        header.blockAccessListHash = outcome.accessList.map { Keccak256.hash($0) }
        let block = Block(
            header: header, body: BlockBody(transactions: calls.map(\.transaction), withdrawals: withdrawals))
        let json = JSON.block(
            block, isFull: request.showsFullTransactions, totalDifficulty: nil, senders: plan.calls.map(\.sender),
            config: config)
        guard case .object(var members) = json else { return (block, json) }
        members.append("calls", .array(calls.indices.map { self.json(of: $0, in: block) }))
        return (block, .object(members))
    }

    private func json(of index: Int, in block: Block) -> JSON {
        let (call, position) = (calls[index], TransactionPosition(block: block, index: index))
        let result = call.result
        var members = [
            JSON.Member("returnData", .data(result.output)),
            JSON.Member("logs", .array(call.logs.map { JSON.log($0.log, $0.index, in: position) })),
            JSON.Member("gasUsed", .quantity(result.gasUsed)),
            JSON.Member("maxUsedGas", .quantity(result.gasBeforeRefunds)),
            JSON.Member("status", result.hasReturned ? "0x1" : "0x0"),
        ]
        switch result.ending {
        case .returned: break
        case .reverted(let output): members.append("error", RPCError.reverted(output, note: call.note).json)
        case .halted(let why): members.append("error", RPCError(code: -32015, message: why + call.note).json)
        }
        return .object(members)
    }
}

extension TransactionResult.Ending {
    /// The size of the output in the response.
    fileprivate var responseBytes: Int {
        switch self {
        case .returned(let output): 2 * output.count
        case .reverted(let output): TraceBudget.size(ofRevert: output)
        case .halted: 0
        }
    }
}

extension TransactionResult {
    fileprivate var hasReturned: Bool { if case .returned = ending { true } else { false } }

    /// The return data; empty if the call has failed.
    fileprivate var output: [UInt8] { if case .returned(let output) = ending { output } else { [] } }
}
