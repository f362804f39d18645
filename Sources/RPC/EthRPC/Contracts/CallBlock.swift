import StarlingBlocks
package import StarlingExecution
package import StarlingJSONRPC
import StarlingSansIO
import StarlingStorage

/// The block in which a call is executed.
package enum CallBlock: Sendable {
    /// The context of a mined block, and the state after it.
    case mined(BlockSelector)
    /// The block that is expected after the head, without transactions. `now` and `period` are in seconds.
    case expected(now: UInt64, period: UInt64)
    /// The next block of a development chain.
    case pending(PendingBlock, any BlockExecutor)
}

extension RPCContext {
    /// The block for a call. `pending` is the next block; on a development chain it includes the pool's transactions.
    package func blockForCall(_ selector: BlockSelector) async throws(RPCError) -> CallBlock {
        guard selector == .pending else { return .mined(selector) }
        guard let chain = node.development, let executor = node.profile.executor else {
            return .expected(now: now().unixSeconds, period: node.profile.period ?? 0)
        }
        return .pending(try await chain.pendingBlock(), executor)
    }

    /// The block for an estimate. On a development chain, the default is `pending`, as in anvil, and `latest` is the next block
    /// without the pool's transactions.
    ///
    /// - Parameter selector: nil if the client has named no block.
    package func blockForEstimate(_ selector: BlockSelector?) async throws(RPCError) -> CallBlock {
        guard node.development != nil else { return try await blockForCall(selector ?? .latest) }
        guard selector == .latest else { return try await blockForCall(selector ?? .pending) }
        guard case .pending(var block, let executor) = try await blockForCall(.pending) else { return .mined(.latest) }
        block.transactions = []
        return .pending(block, executor)
    }
}

extension CallSite {
    /// Creates the environment for a call in `block`.
    ///
    /// - Parameter call: if it has a nonce, the sender's pending transactions from that nonce on are left out.
    package init(
        in block: CallBlock, for call: CallRequest, _ chain: ChainReader, _ limits: CallLimits
    ) throws(RPCError) {
        switch block {
        case .mined(let selector): try self.init(at: selector, chain, limits)
        case .expected(let now, let initial):
            let head: ChainHead = try chain.head()
            let period = chain.config.period(after: head.number, time: head.timestamp, initial: initial) ?? initial
            try self.init(after: head.header, chain, limits)
            let time: UInt64 = max(now, head.timestamp + min(max(1, period), .max - head.timestamp))
            try begin(BlockOverrides(after: head, time: time, config: chain.config))
        case .pending(let pending, let executor):
            try self.init(after: pending.parent, chain, limits)
            try begin(pending.fields)
            let replaced: UInt64 = call.nonce ?? .max
            try include(
                pending.transactions.filter { $0.sender != call.sender || $0.transaction.nonce < replaced },
                by: executor)
        }
    }

    /// Enters the next block, and makes the system calls that precede its transactions.
    private mutating func begin(_ fields: BlockOverrides) throws(RPCError) {
        try fields.apply(to: &context)
        let (context, config): (BlockContext, ChainConfig) = (context, config)
        let limits: CallLimits = limits
        try limits.runSystemCalls(
            { (executor) throws(ExecutionError) in try executor.begin(on: &state, in: context, config: config) },
            failure: { .internalError("\($0)") })
    }

    /// Executes the candidates that are valid and fit into the block.
    private mutating func include(_ candidates: [RecoveredTransaction], by executor: any BlockExecutor) throws(RPCError)
    {
        let (context, config): (BlockContext, ChainConfig) = (context, config)
        let maxBlobs: UInt64 = BlobGas.parameters(at: context.timestamp, config: config)?.max ?? 0
        var (gasUsed, blobGas): (UInt64, UInt64) = (0, 0)
        for candidate in candidates where (blobGas + candidate.transaction.blobGas) / GasRules.gasPerBlob <= maxBlobs {
            try limits.check()
            do throws(ExecutionError) {
                gasUsed = try executor.apply(candidate, on: &state, in: context, gasUsed: gasUsed, config: config)
                    .cumulativeGasUsed
                blobGas += candidate.transaction.blobGas
            } catch {
                // Mining skips an invalid transaction too, but not a failure of the database.
                if case .failed(let failure) = CallFailure(error) { throw failure }
            }
        }
    }
}
