import StarlingHTTP

/// A method of the JSON-RPC server: its name, its parameters, a sentence for the reference, and what computes the
/// result.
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
    /// One sentence.
    public let summary: String
    /// Whether a call changes what the node does, beyond adding a transaction. Such a method is only enabled if its
    /// namespace is in ``RPCOptions/namespaces``.
    public let changesNode: Bool
    /// Whether read-only clients are refused: the method changes the node, or signs with its keys.
    package private(set) var isControl: Bool
    package let body: Body

    /// How a method computes its result.
    package enum Body: Sendable {
        /// From the database, on a thread for this kind of work. Returns the text of the result.
        case read(Work, @Sendable (ChainReader, RPCArguments) throws(RPCError) -> [UInt8])
        /// From the running node, or from both.
        case ask(@Sendable (RPCContext, RPCArguments) async throws(RPCError) -> JSON)
        /// As `read` if the first function returns a call, and otherwise as `ask`. That function runs on an event loop.
        case readOrAsk(
            @Sendable (RPCContext, RPCArguments) -> BlockingCall?,
            @Sendable (RPCContext, RPCArguments) async throws(RPCError) -> JSON)
        /// As the text of a large value, which is written on the thread that has read it.
        case write(@Sendable (RPCContext, RPCArguments) async throws(RPCError) -> [UInt8])
        /// For several calls that follow each other in a batch at once, with a result for each. Results and errors are short.
        /// It starts on an event loop, which it must not block.
        case together(Together)
    }

    package typealias Together = @Sendable (RPCContext, [RPCArguments]) async -> [Result<JSON, RPCError>]

    /// A method of a program's own.
    ///
    /// - Parameters:
    ///   - name: namespace, underscore, name, as in `toy_height`. The namespace is what ``RPCOptions/namespaces``
    ///     enables.
    ///   - summary: one sentence for the reference.
    ///   - parameters: the names of the parameters in order. Optional ones end with `?` and come last. A call with
    ///     fewer or more parameters is refused before `handler` is called.
    ///   - changesNode: whether a call changes what the node does.
    ///   - handler: computes the result; any number of calls run at once. An `RPCError` that it throws is the client's
    ///     answer. Any other error becomes an `RPCError` with code -32000 and the error's description.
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

    /// The same method with `isControl`, which is still enabled by default.
    package var asControl: RPCMethod {
        var method = self
        method.isControl = true
        return method
    }

    /// The part of the name before the underscore.
    public var namespace: Substring { name.prefix { $0 != "_" } }

    /// The number of parameters that aren't optional.
    var requiredCount: Int { parameters.prefix { !$0.hasSuffix("?") }.count }

    /// Returns the call in the form that a worker thread can run alone; nil if it needs the running node.
    func blockingCall(_ arguments: RPCArguments, _ context: RPCContext) -> BlockingCall? {
        switch body {
        case .read where context.node.development != nil && isForPendingBlock(arguments): nil
        case .read(let work, let body):
            BlockingCall(self.work(work, for: arguments)) { (chain, _) throws(RPCError) in
                try body(chain, arguments)
            }
        case .readOrAsk(let read, _): read(context, arguments)
        case .ask, .write, .together: nil
        }
    }

    /// An older state may take thousands of reads to reach, so it isn't a point lookup.
    private func work(_ work: Work, for arguments: RPCArguments) -> Work {
        guard work == .point, let index = parameters.firstIndex(of: "block?") else { return work }
        return arguments.isLatest(index) ? .point : .lookup
    }

    private func isForPendingBlock(_ arguments: RPCArguments) -> Bool {
        guard let index = parameters.firstIndex(where: { $0 == "block" || $0 == "block?" }) else { return false }
        return (try? arguments.block(index)) == .pending
    }

    /// - Returns: the text of the result.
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
        case .write(let body):
            return try await ServerLoop.leave { () async throws(RPCError) in try await body(context, arguments) }
        case .together(let body): return try await body(context, [arguments])[0].get().encoded
        }
    }
}

extension RPCArguments {
    /// Whether a block parameter is `latest` or left out.
    package func isLatest(_ index: Int) -> Bool { self[index].map { $0.string == "latest" } ?? true }
}
