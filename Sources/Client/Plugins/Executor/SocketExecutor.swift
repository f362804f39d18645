public import StarlingBlocks
public import StarlingExecution
public import StarlingPrimitives
import Synchronization

/// A contract executor that delegates to an external plugin (docs/guides/plugins.md; Examples/contracts).
///
/// The plugin reads state over the same connection while it executes, and concurrent transactions use separate connections. If the
/// plugin exits, times out or violates the protocol, only the current transaction fails. Block building uses shorter timeouts.
public final class SocketExecutor: ContractExecutor {
    /// How long a transaction of an imported block is refused after its second timeout, so that it can't delay every import.
    private static let penalty = Duration.seconds(300)
    private static let maxSlowTransactions = 256
    private static let maxIdleConnections: Int = 16
    /// How long a health check stays pending before it is replaced.
    private static let healthCheckLifetime = Duration.seconds(10)

    private struct SlowTransaction {
        let transaction: Hash32
        /// The end of the penalty; nil after the first timeout.
        var until: ContinuousClock.Instant?
    }

    private struct HealthCheck {
        var connection: PluginTransport<PluginFrameCodec>.Connection
        let sentAt: ContinuousClock.Instant = .now
    }

    private struct State {
        /// The transactions that timed out although the plugin was responsive.
        var slow: [SlowTransaction] = []
        /// The health check whose response is overdue.
        var healthCheck: HealthCheck?
        var isUnresponsive = false
    }

    let transport: PluginTransport<PluginFrameCodec>
    private let timeout: Duration
    private let state = Mutex(State())
    /// The timeouts for block building.
    let budget = Mutex(ExecutionBudget())

    /// - Parameters:
    ///   - path: The Unix socket that the plugin listens on.
    ///   - patience: The timeout for a transaction of an imported block. The plugin must be able to use up the gas limit in this time.
    public init(path: String, patience: Duration = .seconds(10)) {
        transport = PluginTransport(
            path: path, maxFrameBytes: ExecutorFrame.maxBytes, maxIdleConnections: Self.maxIdleConnections)
        timeout = patience
    }

    /// Checks that the plugin accepts connections.
    ///
    /// - Throws: `executorFailed`, with the reason why the connection failed.
    public func probe() throws(ExecutionError) {
        do throws(PluginError) {
            try transport.probe(timeout: timeout)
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
            return try run(&exchange, &state, timeout: timeout)
        } catch {
            if let error = exchange.failure { throw error }
            if case .timedOut = error, isResponsive(in: context, config) { recordTimeout(hash) }
            throw .executorFailed("\(error)")
        }
    }

    /// Performs a system call on the plugin.
    ///
    /// While the plugin is unavailable, the built-in EVM performs the call, so that the node can still produce empty blocks. System
    /// contracts are EVM bytecode on every chain.
    public func callAsSystem(
        _ contract: Address, _ input: [UInt8], on state: inout WorldState, in context: BlockContext, config: ChainConfig
    ) throws(ExecutionError) -> TransactionResult {
        if isUnresponsive, !isResponsive(in: context, config) {
            return try EVMExecutor().callAsSystem(contract, input, on: &state, in: context, config: config)
        }
        let request = ExecutorFrame.request(contract, input, in: context, config: config)
        var exchange = ExecutorExchange(ExecutorFrame.call, request, context: context)
        do throws(PluginError) {
            return try run(&exchange, &state, timeout: timeout)
        } catch {
            if let failure = exchange.failure { throw failure }
            if case .failed = error { throw .executorFailed("\(error)") }
            _ = isResponsive(in: context, config)
            return try EVMExecutor().callAsSystem(contract, input, on: &state, in: context, config: config)
        }
    }

    /// Runs an exchange on a pooled or new connection.
    func run(
        _ exchange: inout ExecutorExchange, _ state: inout WorldState, timeout: Duration
    ) throws(PluginError) -> TransactionResult {
        let frame: PluginFrameCodec.Message = try transport.withConnection(
            timeout: timeout,
            // A restarted plugin may be faster.
            onReconnect: { self.state.withLock { $0.slow = [] } },
            { (connection) throws(PluginError) in try exchange.run(on: &connection, &state) })
        return try exchange.result(from: frame)
    }

    // MARK: Attributing timeouts

    /// Whether the last health check timed out.
    var isUnresponsive: Bool { state.withLock { $0.isUnresponsive } }

    /// Runs a health check. If it fails, the plugin is paused or overloaded, and a timeout may not be the transaction's fault.
    ///
    /// Blocks for at most 300 ms. If the response is still missing then, the next call waits for the same response.
    func isResponsive(in context: BlockContext, _ config: ChainConfig) -> Bool {
        let deadline = ContinuousClock.now + .milliseconds(300)
        var healthCheck = state.withLock { state in
            defer { state.healthCheck = nil }
            // A plugin may drop a request.
            return state.healthCheck.flatMap { $0.sentAt + Self.healthCheckLifetime > .now ? $0 : nil }
        }
        var isUnresponsive = false
        defer {
            state.withLock {
                ($0.isUnresponsive, $0.healthCheck) = (isUnresponsive, isUnresponsive ? healthCheck : nil)
            }
        }
        do throws(PluginError) {
            if healthCheck == nil { healthCheck = try sendHealthCheck(in: context, config, before: deadline) }
            healthCheck?.connection.deadline = deadline
            _ = try healthCheck?.connection.receive()
            return true
        } catch {
            switch error {
            case .failed: return true
            case .timedOut:
                isUnresponsive = true
                return false
            // The plugin may have restarted.
            case .disconnected: return (try? transport.connect(before: deadline)) != nil
            }
        }
    }

    /// Requests a transfer of zero from the zero address. Any frame, even a state read, counts as a response.
    private func sendHealthCheck(
        in context: BlockContext, _ config: ChainConfig, before deadline: ContinuousClock.Instant
    ) throws(PluginError) -> HealthCheck {
        let transfer = LegacyTransaction(
            nonce: 0, gasPrice: context.baseFee ?? .zero, gasLimit: 21_000, to: .zero
        ).signed(by: DevAccounts.key(0), chainID: config.chainID)
        let request = ExecutorFrame.request(
            RecoveredTransaction(transfer, sender: .zero), in: context, gasUsed: 0, config: config)
        let healthCheck: HealthCheck = HealthCheck(connection: try transport.connect(before: deadline))
        try healthCheck.connection.send((ExecutorFrame.execute, request[...]))
        return healthCheck
    }

    private func recordTimeout(_ transaction: Hash32) {
        state.withLock { state in
            if let index = state.slow.firstIndex(where: { $0.transaction == transaction }) {
                state.slow[index].until = .now + Self.penalty
                return
            }
            state.slow.append(SlowTransaction(transaction: transaction))
            if state.slow.count > Self.maxSlowTransactions { state.slow.removeFirst() }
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
