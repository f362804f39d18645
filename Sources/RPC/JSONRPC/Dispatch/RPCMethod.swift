import StarlingHTTP

/// A JSON-RPC method: its name, its parameters, a summary for the reference documentation, and its handler.
///
/// A program adds methods of its own to an ``RPCServer``. They are dispatched, limited and enabled like the built-in
/// ones:
///
///     let height = RPCMethod("toy_height", "The height that is being decided.") { _ in
///         .quantity(try await service.ask(RoundRobin.self) { .height($0) })
///     }
///     let server = RPCServer(access: try await RunningNode(service), methods: [height])
public struct RPCMethod: Sendable {
    /// Namespace and name, for example `eth_getBalance`.
    public let name: String
    /// The names of the parameters in order; an optional one ends with `?`.
    public let parameters: [String]
    /// A one-sentence description for the reference documentation.
    public let summary: String
    /// Whether a call changes what the node does, beyond adding a transaction. Such a method is only enabled if its
    /// namespace is in ``RPCOptions/namespaces``.
    public let changesNode: Bool
    /// Whether this is a control method: one that changes the node or signs with its keys. Read-only clients can't call
    /// it.
    package private(set) var isControl: Bool
    /// Whether requests with such methods run one at a time, in the order of their arrival on any connection.
    private(set) var isOrdered: Bool = false
    package let body: Body

    /// How a method computes its result.
    package enum Body: Sendable {
        /// Reads the database on a worker thread for the given `Work`, and returns the result as JSON text.
        case read(Work, @Sendable (ChainReader, RPCArguments) throws(RPCError) -> [UInt8])
        /// Queries the running node, and may also read the database.
        case ask(@Sendable (RPCContext, RPCArguments) async throws(RPCError) -> JSON)
        /// Like `read` if the first closure, which runs on an event loop, returns a call. Otherwise like `ask`.
        case readOrAsk(
            @Sendable (RPCContext, RPCArguments) -> BlockingCall?,
            @Sendable (RPCContext, RPCArguments) async throws(RPCError) -> JSON)
        /// Like `read`, and if that fails, like `write`.
        case readThenAsk(
            Work, @Sendable (ChainReader, RPCArguments) throws(RPCError) -> [UInt8],
            @Sendable (RPCContext, RPCArguments) async throws(RPCError) -> [UInt8])
        /// Like `ask`, but returns JSON text, so that a large result can be encoded on the thread that has read it.
        case write(@Sendable (RPCContext, RPCArguments) async throws(RPCError) -> [UInt8])
        /// Handles consecutive calls of this method in a batch as one group, and returns a short result or error for
        /// each. It starts on an event loop, which it must not block.
        case together(Together)
    }

    package typealias Together = @Sendable (RPCContext, [RPCArguments]) async -> [Result<JSON, RPCError>]

    /// Creates a custom method.
    ///
    /// - Parameters:
    ///   - name: namespace, underscore, name, as in `toy_height`. The namespace is what ``RPCOptions/namespaces``
    ///     enables.
    ///   - summary: one sentence for the reference.
    ///   - parameters: the names of the parameters in order. Optional ones end with `?` and come last. A call with
    ///     fewer or more parameters is refused before `handler` is called.
    ///   - changesNode: whether a call changes what the node does.
    ///   - handler: computes the result, and may be called concurrently. An `RPCError` that it throws is sent to the
    ///     client. Any other error becomes an `RPCError` with code -32000 and the error's description.
    public init(
        _ name: String, _ summary: String, parameters: [String] = [], changesNode: Bool = false,
        handler: @escaping @Sendable (RPCArguments) async throws -> JSON
    ) {
        self.init(name, parameters, summary, changesNode: changesNode) { (_, arguments) async throws(RPCError) in
            do {
                return try await handler(arguments)
            } catch let error as RPCError {
                throw error
            } catch {
                throw .failed("\(error)")
            }
        }
    }

    package init(
        _ name: String, _ parameters: [String] = [], _ summary: String, work: Work = .lookup,
        read: @escaping @Sendable (ChainReader, RPCArguments) throws(RPCError) -> JSON
    ) {
        self.init(
            name, parameters, summary, changesNode: false,
            .read(work) { (chain, arguments) throws(RPCError) in try read(chain, arguments).encoded })
    }

    /// `work` comes last so that a trailing closure never selects this initializer: `[]` is both a `JSON` and a `[UInt8]`.
    package init(
        _ name: String, _ parameters: [String] = [], _ summary: String,
        readText: @escaping @Sendable (ChainReader, RPCArguments) throws(RPCError) -> [UInt8], work: Work
    ) {
        self.init(name, parameters, summary, changesNode: false, .read(work, readText))
    }

    package init(
        _ name: String, _ parameters: [String] = [], _ summary: String, changesNode: Bool = false,
        ask: @escaping @Sendable (RPCContext, RPCArguments) async throws(RPCError) -> JSON
    ) {
        self.init(name, parameters, summary, changesNode: changesNode, .ask(ask))
    }

    package init(_ name: String, _ parameters: [String], _ summary: String, changesNode: Bool = false, _ body: Body) {
        self.name = name
        self.parameters = parameters
        self.summary = summary
        self.changesNode = changesNode
        isControl = changesNode
        self.body = body
    }

    /// A copy that is marked as a control method. Unlike `changesNode`, this doesn't disable the method by default.
    package var asControl: RPCMethod {
        var method = self
        method.isControl = true
        return method
    }

    /// A copy that `isOrdered`.
    package var asOrdered: RPCMethod {
        var method = self
        method.isOrdered = true
        return method
    }

    /// The part of the name before the underscore.
    public var namespace: Substring { name.prefix { $0 != "_" } }

    /// The number of parameters that aren't optional.
    var requiredCount: Int { parameters.prefix { !$0.hasSuffix("?") }.count }

    /// Returns the call in the form that a worker thread can run alone; nil if it needs the running node.
    func blockingCall(_ arguments: RPCArguments, _ context: RPCContext) -> BlockingCall? {
        switch body {
        case .read where context.node.development != nil && isForPendingBlock(arguments): return nil
        case .read(let work, let body):
            return BlockingCall(self.work(work, for: arguments)) { (chain, _) throws(RPCError) in
                try body(chain, arguments)
            }
        case .readThenAsk(let work, let read, let ask):
            var call = BlockingCall(work) { (chain, _) throws(RPCError) in try read(chain, arguments) }
            call.fallback = { () async throws(RPCError) in try await ask(context, arguments) }
            return call
        case .readOrAsk(let read, _): return read(context, arguments)
        case .ask, .write, .together: return nil
        }
    }

    /// Upgrades a point read to a lookup unless it is for `latest`: a historical state may take thousands of reads.
    private func work(_ work: Work, for arguments: RPCArguments) -> Work {
        guard work == .point, let index = parameters.firstIndex(of: "block?") else { return work }
        return arguments.isLatest(index) ? .point : .lookup
    }

    private func isForPendingBlock(_ arguments: RPCArguments) -> Bool {
        guard let index = parameters.firstIndex(where: { $0 == "block" || $0 == "block?" }) else { return false }
        return (try? arguments.block(index)) == .pending
    }

    /// Calls the method, and returns the result as JSON text.
    package func call(_ parameters: [JSON], _ context: RPCContext) async throws(RPCError) -> [UInt8] {
        let arguments: RPCArguments = try RPCArguments(parameters, of: self)
        if let call = blockingCall(arguments, context) { return try await context.run(call) }
        switch body {
        case .read(let work, let body):
            return try await ServerLoop.leave { () async throws(RPCError) in
                try await context.including(.pending).read(work) { (chain) throws(RPCError) in
                    try body(chain, arguments)
                }
            }
        case .ask(let body), .readOrAsk(_, let body):
            return try await ServerLoop.leave { () async throws(RPCError) in try await body(context, arguments).encoded
            }
        case .write(let body), .readThenAsk(_, _, let body):
            return try await ServerLoop.leave { () async throws(RPCError) in try await body(context, arguments) }
        case .together(let body): return try await body(context, [arguments])[0].get().encoded
        }
    }
}

extension RPCArguments {
    /// Whether a block parameter is `latest` or left out.
    package func isLatest(_ index: Int) -> Bool { self[index].map { $0.string == "latest" } ?? true }
}
