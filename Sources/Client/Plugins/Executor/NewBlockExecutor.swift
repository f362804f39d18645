import StarlingBlocks
import StarlingExecution
import StarlingPrimitives
import StarlingSansIO
import Synchronization

/// Executes the transactions of one block that this node builds, on the plugin of a `SocketExecutor`.
///
/// The block is ready in time even if transactions or the plugin hang. `ExecutionBudget` sets each transaction's timeout.
final class NewBlockExecutor: ContractExecutor {
    private struct State {
        var hasBegun = false
        /// The reason why the plugin executes no further transactions of this block.
        var end: ExecutionError?
    }

    private let plugin: SocketExecutor
    /// The time limit for all transactions together. The first transaction is always attempted.
    private let time: Duration
    private let start = ContinuousClock.now
    private let state = Mutex(State())

    init(_ plugin: SocketExecutor, time: Duration) {
        self.plugin = plugin
        self.time = time
    }

    func callAsSystem(
        _ contract: Address, _ input: [UInt8], on state: inout WorldState, in context: BlockContext, config: ChainConfig
    ) throws(ExecutionError) -> TransactionResult {
        try plugin.callAsSystem(contract, input, on: &state, in: context, config: config)
    }

    func execute(
        _ transaction: RecoveredTransaction, on state: inout WorldState, in context: BlockContext,
        gasUsed: UInt64, config: ChainConfig
    ) throws(ExecutionError) -> TransactionResult {
        try checkPlugin(in: context, config)
        let isFirst = self.state.withLock { state in
            defer { state.hasBegun = true }
            return !state.hasBegun
        }
        guard isFirst || ContinuousClock.now - start < time else {
            throw .refused("the time limit for building the block has passed")
        }
        let task = ExecutionBudget.Task(
            transaction: transaction.transaction.hash,
            kind: try Self.kind(of: transaction.transaction, &state, context, config))
        guard let timeout = plugin.budget.withLock({ $0.timeout(for: task, now: .running) }) else {
            throw .refused("it or a similar transaction timed out earlier")
        }
        let request = ExecutorFrame.request(transaction, in: context, gasUsed: gasUsed, config: config)
        var exchange = ExecutorExchange(ExecutorFrame.execute, request, context: context)
        let begin = ContinuousClock.now
        do throws(PluginError) {
            let result = try plugin.run(&exchange, &state, timeout: timeout)
            plugin.budget.withLock { $0.finished(task, now: .running) }
            return result
        } catch {
            if let error = exchange.failure { throw error }
            let spent = ContinuousClock.now - begin
            let isResponsive = plugin.isResponsive(in: context, config)
            let isBlamed = isResponsive && exchange.hasResponded
            plugin.budget.withLock { budget in
                if isBlamed {
                    budget.timedOut(task, after: spent, now: .running)
                } else if isResponsive || exchange.hasResponded {
                    budget.pluginStalled(during: task, after: spent, now: .running)
                }
            }
            let failure = ExecutionError.executorFailed(
                "\(error)" + (isBlamed ? "; transaction \(task.transaction) is postponed" : ""))
            if !isResponsive { self.state.withLock { $0.end = failure } }
            throw failure
        }
    }

    /// Fails fast if the plugin became unresponsive in this block, or did so earlier and hasn't recovered.
    private func checkPlugin(in context: BlockContext, _ config: ChainConfig) throws(ExecutionError) {
        if let end = state.withLock({ $0.end }) { throw end }
        guard plugin.isUnresponsive, !plugin.isResponsive(in: context, config) else { return }
        let failure = ExecutionError.executorFailed("the plugin at \(plugin.transport.path) isn't responding")
        state.withLock { $0.end = failure }
        throw failure
    }

    private static func kind(
        of transaction: Transaction, _ state: inout WorldState, _ context: BlockContext, _ config: ChainConfig
    ) throws(ExecutionError) -> ExecutionBudget.Kind {
        guard let recipient = transaction.to else { return .creation }
        let fork = config.fork(number: context.number, time: context.timestamp)
        let hasCode = try state.account(recipient)?.hasCode ?? false
        return hasCode || BuiltInContracts.contain(recipient, at: fork) ? .call(recipient) : .transfer
    }
}

extension Instant {
    private static let origin = ContinuousClock.now

    /// The monotonic time since the first call.
    fileprivate static var running: Instant { Instant(nanoseconds: 0) + (ContinuousClock.now - origin) }
}
