import StarlingApplications
package import StarlingEthNode
package import StarlingHTTP
package import StarlingNodeCore
package import StarlingSansIO
import StarlingSync

/// The environment of the built-in methods: the node, its chain, and the worker threads.
package struct RPCContext: Sendable {
    package let node: any NodeAccess
    package let workers: Workers
    package let now: @Sendable () -> Instant
    /// The enabled methods.
    package var methods: [RPCMethod]
    package let options: RPCOptions
    /// Whether this is the Engine API's server, whose clients are authenticated.
    let isEnginePort: Bool
    /// The client that makes the current request.
    package var caller = Caller()
    /// The current message of a persistent connection (WebSocket or IPC); nil for HTTP.
    package var stream: StreamCall?
    package internal(set) var chain: ChainReader
    package let syncStart = SyncStart()
    package let shared: ServerState = ServerState()

    package init(
        node: any NodeAccess, workers: Workers, now: @escaping @Sendable () -> Instant, methods: [RPCMethod],
        options: RPCOptions = RPCOptions(), isEnginePort: Bool = false
    ) {
        (self.node, self.workers, self.now, self.methods) = (node, workers, now, methods)
        (self.options, self.isEnginePort) = (options, isEnginePort)
        chain = ChainReader(
            store: node.chain, config: node.profile.config, isExecuted: node.profile.executor != nil,
            author: node.profile.author, applications: node.profile.executor as? ApplicationExecutor)
        chain.allowsImpersonation = node.development != nil
        chain.wantedHistory = WantedHistory(floor: node.profile.backfillFloor, length: node.profile.history)
    }

    /// Returns the context for one request.
    func `for`(_ caller: Caller, on stream: StreamCall?) -> RPCContext {
        var context: RPCContext = self
        (context.caller, context.stream) = (caller, stream)
        return context
    }

    /// Returns a snapshot of the node and its chain.
    package func snapshot() async throws(RPCError) -> (node: NodeSnapshot, chain: ChainSnapshot) {
        let node = try await node.snapshot()
        guard let chain = node.chain else { throw .internalError("the node has no chain") }
        syncStart.note(chain.status.sync?.current)
        return (node, chain)
    }

    /// The maximum time that a call waits for the state of a new block.
    ///
    /// On a node without an executor, the state is updated shortly after the block, but clients request it immediately.
    private static let stateDelay = Duration.seconds(2)

    /// Runs `body` on a worker thread for `work`, because it would block an event loop or the cooperative thread pool.
    package func read<Value: Sendable>(
        _ work: Work = .lookup, _ body: @escaping @Sendable (ChainReader) throws(RPCError) -> Value
    ) async throws(RPCError) -> Value {
        try await readCancellably(work) { (chain, _) throws(RPCError) in try body(chain) }
    }

    /// Like `read`, for long work. `isOver` reports whether the deadline has passed or the client has disconnected.
    package func readCancellably<Value: Sendable>(
        _ work: Work,
        _ body: @escaping @Sendable (ChainReader, _ isOver: @escaping @Sendable () -> Bool) throws(RPCError) -> Value
    ) async throws(RPCError) -> Value {
        let chain = chain
        return try await withState { () async throws(RPCError) in
            try await workers[work].run(for: caller) { (isOver) throws(RPCError) in try body(chain, isOver) }
        }
    }

    /// Runs `body`, and retries it for up to `stateDelay` while the state of a new block isn't available yet.
    package func withState<Value>(_ body: () async throws(RPCError) -> Value) async throws(RPCError) -> Value {
        let end = ContinuousClock.now + Self.stateDelay
        while true {
            do throws(RPCError) {
                return try await body()
            } catch {
                guard error.isTransient, ContinuousClock.now < end, !Task.isCancelled else { throw error }
            }
            try? await Task.sleep(for: .milliseconds(50))
        }
    }

    /// Runs `body` to completion even if the client disconnects, so that a change to the node is never left half done.
    package func decide<Value: Sendable>(
        _ body: @escaping @Sendable () async throws(RPCError) -> Value
    ) async throws(RPCError) -> Value {
        let task = Task { () async -> Result<Value, RPCError> in
            do throws(RPCError) { return .success(try await body()) } catch { return .failure(error) }
        }
        return try await task.value.get()
    }
}
