import Applications
import Chain
import EthNode
import EthService
import Execution
import NodeCore
import Primitives
import SansIO
import Sync

/// What the built-in methods work with: the node, and threads for each kind of work.
struct RPCContext: Sendable {
    let node: any NodeAccess
    let workers: Workers
    let now: @Sendable () -> Instant
    /// The enabled methods.
    var methods: [RPCMethod]
    let options: RPCOptions
    /// The state of the Engine API; nil for the other server.
    let engine: Engine?
    /// Who makes the call.
    var caller = Caller()
    /// What the call belongs to on a connection that stays open; nil for HTTP.
    var stream: StreamCall?
    let chain: ChainReader
    let subscriptions: Subscriptions
    let filters = PolledFilters()
    let tips = TipCache()
    let syncStart = SyncStart()
    let history = NodeHistory()

    init(
        node: any NodeAccess, workers: Workers, now: @escaping @Sendable () -> Instant, methods: [RPCMethod],
        options: RPCOptions = RPCOptions(), engine: Engine? = nil
    ) {
        (self.node, self.workers, self.now, self.methods) = (node, workers, now, methods)
        (self.options, self.engine) = (options, engine)
        chain = ChainReader(
            store: node.chain, config: node.profile.config, isExecuted: node.profile.executor != nil,
            author: node.profile.author, applications: node.profile.executor as? ApplicationExecutor)
        subscriptions = Subscriptions(node, chain, workers)
    }

    /// The node and its chain at this moment.
    func snapshot() async throws(RPCError) -> (node: NodeSnapshot, chain: ChainSnapshot) {
        let node = try await node.snapshot()
        guard let chain = node.chain else { throw .internalError("the node has no chain") }
        syncStart.note(chain.status.sync?.current)
        return (node, chain)
    }

    /// How long a call waits for the state after a new block. Without an executor it comes a moment after the block, and clients
    /// ask for it at once.
    private static let stateDelay = Duration.seconds(2)

    /// Runs `body` on a thread for this kind of work: never on an event loop or on a thread of the tasks' pool, which it would
    /// block.
    func read<Value: Sendable>(
        _ work: Work = .lookup, _ body: @escaping @Sendable (ChainReader) throws(RPCError) -> Value
    ) async throws(RPCError) -> Value {
        let chain = chain
        return try await withState { () async throws(RPCError) in
            try await workers[work].run(for: caller) { (_) throws(RPCError) in try body(chain) }
        }
    }

    /// Runs `body` again while the state of a new block is on its way.
    private func withState<Value>(_ body: () async throws(RPCError) -> Value) async throws(RPCError) -> Value {
        let end = ContinuousClock.now + Self.stateDelay
        while true {
            do throws(RPCError) {
                return try await body()
            } catch {
                guard error.isPassing, ContinuousClock.now < end, !Task.isCancelled else { throw error }
            }
            try? await Task.sleep(for: .milliseconds(50))
        }
    }

    /// Runs `body` to its end, even if the client hangs up meanwhile: half of a decision is worse than one without a reader.
    func decide<Value: Sendable>(
        _ body: @escaping @Sendable () async throws(RPCError) -> Value
    ) async throws(RPCError) -> Value {
        let task = Task { () async -> Result<Value, RPCError> in
            do throws(RPCError) { return .success(try await body()) } catch { return .failure(error) }
        }
        return try await task.value.get()
    }

    /// Whether the node's own EVM executes calls. It also does so on a state that the node has without executing blocks.
    var hasOwnEVM: Bool {
        if let applications = chain.applications { return applications.contracts is EVMExecutor }
        return node.profile.executor.map { $0 is EVMExecutor } ?? true
    }

    /// Runs `body` on a thread for the node's own EVM.
    ///
    /// - Parameter contract: the recipient of the call, if there is only one.
    func compute<Value: Sendable>(
        _ contract: Address? = nil,
        _ body: @escaping @Sendable (ChainReader, CallLimits) throws(RPCError) -> Value
    ) async throws(RPCError) -> Value {
        guard hasOwnEVM else {
            throw .failed("this method needs the built-in EVM, but the node runs with another executor (--executor)")
        }
        let (chain, options) = (chain, options)
        return try await withState { () async throws(RPCError) in
            try await workers[.contract].run(for: caller, contract: contract ?? .zero) { (isOver) throws(RPCError) in
                try body(chain, CallLimits(options, isAbandoned: isOver))
            }
        }
    }

    /// Runs `body`, which has the node's executor work on a transaction.
    ///
    /// - Parameter contract: the recipient of the transaction.
    func execute<Value: Sendable>(
        _ contract: Address?, _ body: @escaping @Sendable (ChainReader) throws(RPCError) -> Value
    ) async throws(RPCError) -> Value {
        let chain = chain
        return try await workers[.execution].run(for: caller, contract: contract ?? .zero) {
            (isOver) throws(RPCError) in
            try PluginCall.run(until: isOver) {
                Result { () throws(RPCError) in try body(chain) }
            }.get()
        }
    }
}
