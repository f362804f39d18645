import Chain
import Execution
import Primitives
import SansIO
import Synchronization

/// Has the transactions of one new block executed by the program of a `SocketExecutor`, so that the block comes in time whatever they and the
/// program do. `ExecutionTimes` says how long each may take.
final class NewBlockExecutor: ContractExecutor {
    private struct State {
        var hasBegun = false
        /// Why the program executes no more transactions of this block.
        var end: ExecutionError?
    }

    private let program: SocketExecutor
    /// How long all transactions together should take. The first one is always tried.
    private let time: Duration
    private let start = ContinuousClock.now
    private let state = Mutex(State())

    init(_ program: SocketExecutor, time: Duration) {
        self.program = program
        self.time = time
    }

    func callAsSystem(
        _ contract: Address, _ input: [UInt8], on state: inout WorldState, in context: BlockContext, config: ChainConfig
    ) throws(ExecutionError) -> TransactionResult {
        try program.callAsSystem(contract, input, on: &state, in: context, config: config)
    }

    func execute(
        _ transaction: RecoveredTransaction, on state: inout WorldState, in context: BlockContext,
        gasUsed: UInt64, config: ChainConfig
    ) throws(ExecutionError) -> TransactionResult {
        try checkProgram(in: context, config)
        let isFirst = self.state.withLock { state in
            defer { state.hasBegun = true }
            return !state.hasBegun
        }
        guard isFirst || ContinuousClock.now - start < time else {
            throw .refused("the time limit for building the block has passed")
        }
        let task = ExecutionTimes.Task(
            transaction: transaction.transaction.hash,
            kind: try Self.kind(of: transaction.transaction, &state, context, config))
        guard let patience = program.times.withLock({ $0.time(for: task, now: .running) }) else {
            throw .refused("it or a similar transaction timed out earlier")
        }
        let request = ExecutorFrame.request(transaction, in: context, gasUsed: gasUsed, config: config)
        var exchange = ExecutorExchange(ExecutorFrame.execute, request, context: context)
        let begin = ContinuousClock.now
        do throws(PluginError) {
            let result = try program.run(&exchange, &state, patience: patience)
            program.times.withLock { $0.finished(task, now: .running) }
            return result
        } catch {
            if let error = exchange.failure { throw error }
            let spent = ContinuousClock.now - begin
            let isAnswering = program.isAnswering(in: context, config)
            let isBlamed = isAnswering && exchange.hasBegun
            program.times.withLock { times in
                if isBlamed {
                    times.missed(task, after: spent, now: .running)
                } else if isAnswering || exchange.hasBegun {
                    times.fellSilent(during: task, after: spent, now: .running)
                }
            }
            let failure = ExecutionError.executorFailed(
                "\(error)" + (isBlamed ? "; transaction \(task.transaction) is postponed" : ""))
            if !isAnswering { self.state.withLock { $0.end = failure } }
            throw failure
        }
    }

    /// Throws at once if the program has stopped to answer, in this block or before, and still doesn't.
    private func checkProgram(in context: BlockContext, _ config: ChainConfig) throws(ExecutionError) {
        if let end = state.withLock({ $0.end }) { throw end }
        guard program.isSilent, !program.isAnswering(in: context, config) else { return }
        let failure = ExecutionError.executorFailed("the plugin at \(program.path) isn't responding")
        state.withLock { $0.end = failure }
        throw failure
    }

    private static func kind(
        of transaction: Transaction, _ state: inout WorldState, _ context: BlockContext, _ config: ChainConfig
    ) throws(ExecutionError) -> ExecutionTimes.Kind {
        guard let recipient = transaction.to else { return .creation }
        let fork = config.fork(number: context.number, time: context.timestamp)
        let hasCode = try state.account(recipient)?.hasCode ?? false
        return hasCode || BuiltInContracts.contain(recipient, at: fork) ? .call(recipient) : .transfer
    }
}

extension Instant {
    private static let origin = ContinuousClock.now

    /// The time since the first call, for `ExecutionTimes`.
    fileprivate static var running: Instant { Instant(nanoseconds: 0) + (ContinuousClock.now - origin) }
}
