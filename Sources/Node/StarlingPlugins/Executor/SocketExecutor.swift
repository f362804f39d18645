public import Chain
public import Execution
public import Primitives
import RLP
import Synchronization

/// Has transactions executed by a program behind a Unix socket (docs/guides/plugins.md; Examples/contracts).
///
/// The program reads the state through the same connection while it executes. Each thread of the node has a connection of its own.
/// A program that has ended, hangs or sends nonsense is an error of that transaction; the next one tries again. For blocks that are made here
/// there is less time (`NewBlockExecutor`).
public final class SocketExecutor: ContractExecutor {
    /// How long a transaction of others' blocks that has taken too long twice isn't tried again. Otherwise it would hold up each import.
    private static let penalty = Duration.seconds(300)
    private static let maxSlow = 256
    /// The program may wait for as many transactions at once.
    private static let maxIdle = 16
    /// How long the answer to an easy question is waited for before another one is asked.
    private static let lifetime = Duration.seconds(10)

    private struct Slow {
        let transaction: Hash32
        /// Nil after the first time.
        var until: ContinuousClock.Instant?
    }

    private struct Question {
        var socket: PluginSocket
        let asked = ContinuousClock.now
    }

    private struct State {
        /// The connections that nobody uses now.
        var idle: [PluginSocket] = []
        /// The transactions that have taken too long although the program was able to answer.
        var slow: [Slow] = []
        /// What the program should have answered at once, and hasn't.
        var question: Question?
        var isSilent = false
    }

    let path: String
    private let patience: Duration
    private let state = Mutex(State())
    /// How long the transactions of new blocks may take.
    let times = Mutex(ExecutionTimes())

    /// - Parameters:
    ///   - path: of the socket that the program listens on.
    ///   - patience: the time for a transaction of others' blocks. A chain's gas limit should fit what the program does in it.
    public init(path: String, patience: Duration = .seconds(10)) {
        self.path = path
        self.patience = patience
    }

    /// Connects to the program, to find out whether it is there.
    ///
    /// - Throws: `executorFailed` with the reason, if it isn't.
    public func probe() throws(ExecutionError) {
        do throws(PluginError) {
            release(try connect(before: .now + patience))
        } catch {
            throw .executorFailed("\(error)")
        }
    }

    public func forNewBlock(within time: Duration) -> any BlockExecutor { NewBlockExecutor(self, time: time) }

    public func execute(
        _ transaction: RecoveredTransaction, on state: inout WorldState, in context: BlockContext,
        gasUsed: UInt64, config: ChainConfig
    ) throws(ExecutionError) -> TransactionResult {
        let hash = transaction.transaction.hash
        try checkPenalty(of: hash)
        let request = ExecutorFrame.request(transaction, in: context, gasUsed: gasUsed, config: config)
        var exchange = ExecutorExchange(ExecutorFrame.execute, request, context: context)
        do throws(PluginError) {
            return try run(&exchange, &state, patience: patience)
        } catch {
            if let error = exchange.failure { throw error }
            if case .late = error, isAnswering(in: context, config) { noteSlow(hash) }
            throw .executorFailed("\(error)")
        }
    }

    /// Has the program make the call. While it is away, the node's own EVM does, whose code these contracts have on every chain: blocks
    /// without transactions go on then.
    public func callAsSystem(
        _ contract: Address, _ input: [UInt8], on state: inout WorldState, in context: BlockContext, config: ChainConfig
    ) throws(ExecutionError) -> TransactionResult {
        if isSilent, !isAnswering(in: context, config) {
            return try EVMExecutor().callAsSystem(contract, input, on: &state, in: context, config: config)
        }
        let request = ExecutorFrame.request(contract, input, in: context, config: config)
        var exchange = ExecutorExchange(ExecutorFrame.call, request, context: context)
        do throws(PluginError) {
            return try run(&exchange, &state, patience: patience)
        } catch {
            if let failure = exchange.failure { throw failure }
            if case .broken = error { throw .executorFailed("\(error)") }
            _ = isAnswering(in: context, config)
            return try EVMExecutor().callAsSystem(contract, input, on: &state, in: context, config: config)
        }
    }

    /// Has the program answer a request, on a connection that is free, or on a new one.
    func run(
        _ exchange: inout ExecutorExchange, _ state: inout WorldState, patience: Duration
    ) throws(PluginError) -> TransactionResult {
        if let socket = takeIdle() {
            do throws(PluginError) {
                return try run(&exchange, on: socket, &state, before: .now + patience)
            } catch .lost {
                // The program may have been started again since; then all of its connections are lost.
                self.state.withLock { ($0.idle, $0.slow) = ([], []) }
            }
        }
        let deadline = ContinuousClock.now + patience
        return try run(&exchange, on: try connect(before: deadline), &state, before: deadline)
    }

    private func run(
        _ exchange: inout ExecutorExchange, on socket: PluginSocket, _ state: inout WorldState,
        before deadline: ContinuousClock.Instant
    ) throws(PluginError) -> TransactionResult {
        var socket = socket
        defer { if exchange.isComplete { release(socket) } }
        return try exchange.run(on: &socket, &state, before: deadline)
    }

    private func connect(before deadline: ContinuousClock.Instant) throws(PluginError) -> PluginSocket {
        try PluginSocket(path: path, maxFrameBytes: ExecutorFrame.maxBytes, before: deadline)
    }

    private func takeIdle() -> PluginSocket? { state.withLock { $0.idle.popLast() } }

    private func release(_ socket: PluginSocket) {
        state.withLock { if $0.idle.count < Self.maxIdle { $0.idle.append(socket) } }
    }

    // MARK: Whose fault it is

    /// Whether the program didn't answer when it was asked last.
    var isSilent: Bool { state.withLock { $0.isSilent } }

    /// Whether the program is able to answer something easy now. If it isn't, it was stopped or is busy, and a transaction that takes long
    /// needn't be the reason.
    ///
    /// - Complexity: takes 300 milliseconds at most. If the answer is still missing then, the next call waits for the same one.
    func isAnswering(in context: BlockContext, _ config: ChainConfig) -> Bool {
        let deadline = ContinuousClock.now + .milliseconds(300)
        var question = state.withLock { state in
            defer { state.question = nil }
            // A program may lose a question.
            return state.question.flatMap { $0.asked + Self.lifetime > .now ? $0 : nil }
        }
        var isSilent = false
        defer { state.withLock { ($0.isSilent, $0.question) = (isSilent, isSilent ? question : nil) } }
        do throws(PluginError) {
            if question == nil { question = try ask(in: context, config, before: deadline) }
            _ = try question?.socket.receive(before: deadline)
            return true
        } catch {
            switch error {
            case .broken: return true
            case .late:
                isSilent = true
                return false
            // Perhaps it was started again.
            case .lost: return (try? connect(before: deadline)) != nil
            }
        }
    }

    /// Asks for a transfer of nothing, by nobody. What the program wants to know of the state for that is answer enough.
    private func ask(
        in context: BlockContext, _ config: ChainConfig, before deadline: ContinuousClock.Instant
    ) throws(PluginError) -> Question {
        let transfer = LegacyTransaction(
            nonce: 0, gasPrice: context.baseFee ?? .zero, gasLimit: 21_000, to: .zero
        ).signed(by: DevAccounts.key(0), chainID: config.chainID)
        let request = ExecutorFrame.request(
            RecoveredTransaction(transfer, sender: .zero), in: context, gasUsed: 0, config: config)
        let socket = try connect(before: deadline)
        try socket.send(ExecutorFrame.execute, [request[...]], before: deadline)
        return Question(socket: socket)
    }

    private func noteSlow(_ transaction: Hash32) {
        state.withLock { state in
            if let index = state.slow.firstIndex(where: { $0.transaction == transaction }) {
                state.slow[index].until = .now + Self.penalty
                return
            }
            state.slow.append(Slow(transaction: transaction))
            if state.slow.count > Self.maxSlow { state.slow.removeFirst() }
        }
    }

    private func checkPenalty(of transaction: Hash32) throws(ExecutionError) {
        let isSlow = state.withLock { state in
            state.slow.removeAll { $0.until.map { $0 < .now } ?? false }
            return state.slow.contains { $0.transaction == transaction && $0.until != nil }
        }
        if isSlow { throw .refused("it timed out earlier") }
    }
}
